# The package for `find_package(casty)` of CMake.
libdir_to_prefix = []
foreach folder : get_option('libdir').split('/')
  libdir_to_prefix += '..'
endforeach
package_settings = {
  'VERSION': meson.project_version(),
  'LIBDIR_TO_PREFIX': '/'.join(libdir_to_prefix),
  'INCLUDEDIR': get_option('includedir'),
  'BOOST_VERSION_MIN': versions_min['boost'],
  'CEREAL_VERSION_MIN': versions_min['cereal'],
  'BUNDLED': ' '.join(bundled_headers),
  'BUNDLED_FOLDER': get_option('includedir') / bundled_folder,
}
# The users of static libraries link their dependencies, too. Meson puts the objects of a wrap into
# casty's own archive.
foreach name : ['core', 'cluster']
  modules = []
  foreach each : libraries[name]['needs']
    modules += each.found() and each.type_name() != 'internal' ? each.name() : []
  endforeach
  package_settings += {name.to_upper() + '_MODULES': ' '.join(modules)}
endforeach
foreach file : ['casty-config.cmake', 'casty-config-version.cmake']
  configure_file(
    input: file + '.in',
    output: file,
    configuration: package_settings,
    install_dir: get_option('libdir') / 'cmake/casty',
  )
endforeach
