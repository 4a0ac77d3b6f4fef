# The libraries. sources.txt lists their sources.
fs = import('fs')

# In such large units, g++ would use up its default budget before it has inlined the path of an ask.
inlining_args = cpp.get_id() == 'gcc' ? ['--param=inline-unit-growth=100'] : []
levels = {'full': [], 'light': lightly_optimized, 'least': barely_optimized, 'none': ['optimization=0']}

units = {}
unit_sources = {}
foreach line : fs.read('sources.txt').split('\n')
  words = line.split()
  if words.length() == 0 or line.startswith('#')
    continue
  elif words[0] == 'unit'
    unit = words[1]
    units += {unit: {'target': words[2], 'level': words[3]}}
  elif libpq.found() or 'postgres' not in words
    unit_sources += {unit: unit_sources.get(unit, []) + words[0]}
  endif
endforeach

# The inputs of the compiler for each unit. The tests with planted bugs need the single files.
unit_files = {}
unit_inputs = {}
foreach unit, sources : unit_sources
  unit_files += {unit: files(sources)}
  inputs = unit_files[unit]
  if unity_build
    inputs = custom_target(
      unit + '.cc',
      output: [unit + '.cc'] + (edited_apart ? [unit + '_edited.cc'] : []),
      command: [unity, '--into', '@OUTDIR@', unit, meson.current_source_dir(), sources],
      depend_files: edited_apart ? unit_files[unit] : [],
    )
  endif
  unit_inputs += {unit: inputs}
endforeach

data_folder = get_option('datadir') / 'casty'
if libpq.found()
  # The libraries run the same scripts as an administrator.
  scripts = ['persistence/postgres/journal'] + (has_cluster ? ['consensus/postgres/cluster'] : [])
  foreach script : scripts
    configure_file(
      input: script + '_sql.hpp.in',
      output: '@BASENAME@',
      configuration: {'SQL': fs.read(script + '.sql')},
    )
    if installs
      install_data(script + '.sql', install_dir: data_folder)
    endif
  endforeach
  if installs and has_cluster
    install_data('persistence/postgres/drop_type.sql', install_dir: data_folder)
  endif
endif

page_files = {}
foreach file : ['index.html', 'icon.svg', 'page.css', 'page.js', 'parts.js', 'views.js']
  page_files += {file.underscorify(): fs.read('observe/page' / file)}
endforeach
configure_file(input: 'observe/page/page_files.hpp.in', output: '@BASENAME@', configuration: page_files)

# On Linux, a shared casty-core opens libpq at the first connection: see decision 104.
libpq_needs = [libpq]
libpq_defines = []
if shared and libpq.found() and is_linux
  libpq_needs = [libpq.partial_dependency(compile_args: true, includes: true), dependency('dl')]
  libpq_folder = libpq.get_variable(pkgconfig: 'libdir', default_value: '')
  libpq_defines = ['-DCASTY_LOADS_LIBPQ', '-DCASTY_LIBPQ_FOLDER="@0@"'.format(libpq_folder)]
endif

# Each library uses the one before it, but http uses cluster. `needs` are dependencies that its users do not include.
libraries = {
  'core': {
    'description': 'Actors whose protocols the compiler checks',
    'needs': libpq_needs + [spdlog, sqlite, tomlplusplus],
    'defines': '-DCASTY_VERSION="@0@"'.format(meson.project_version()),
  },
  'observe': {
    'description': 'Metrics, health checks and an inspector page for actor systems',
  },
  'cluster': {
    'description': 'Actors of several nodes, and the cluster they live in',
    'needs': [libcrypto, libssl],
    'defines': libpq.found() ? '-DCASTY_HAS_POSTGRES' : [],
  },
  'ddata': {
    'description': 'Counters, maps, queues and locks that the nodes of a cluster share',
  },
  'http': {
    'description': 'A gateway from HTTP and JSON to entities',
  },
}

# Until 1.0, each minor version may change the ABI.
version_parts = meson.project_version().split('.')
soversion = version_parts[0] == '0' ? '0.' + version_parts[1] : version_parts[0]

exports = meson.current_source_dir() / 'exports.map'
is_macos = host_machine.system() == 'darwin'

# Programs do not replace casty's functions, so calls within a library are direct. The last flag
# overrides a -fvisibility=hidden of the project that builds casty.
symbol_args = [is_macos ? [] : ['-fno-semantic-interposition', '-fno-plt'], '-fvisibility=default']
# nodelete: the log's thread and signal handlers outlive `dlclose`. Only ELF has these flags.
library_link_args = is_macos ? [] : cpp.get_supported_link_arguments(
  '-Wl,--version-script=' + exports, '-Wl,-Bsymbolic-functions', '-Wl,-z,nodelete',
)
# In a search path for libraries, the folder of the binary itself.
own_folder = is_macos ? '@loader_path' : '$ORIGIN'

# casty's headers include those of Boost and cereal. Neither has a file for pkg-config, so that of
# casty-core has their flags. Downloaded headers are installed with casty.
header_libraries = []
bundled_folder = 'casty/bundled'
bundled_headers = []
foreach name, each : {'Boost': boost, 'cereal': cereal}
  if each.type_name() != 'internal'
    header_libraries += each
    continue
  endif
  # Only casty's own wraps have this variable.
  folder = each.get_variable(internal: 'headers', default_value: '')
  if installs and folder != ''
    install_subdir(folder, install_dir: get_option('includedir') / bundled_folder)
    bundled_headers += name
  endif
endforeach
bundled_args = bundled_headers.length() > 0 ? ['-isystem${includedir}/' + bundled_folder] : []

unit_objects = {}
installed_targets = []
lower_library = []
lower_dependency = public_dependencies
foreach name : ['core', 'observe'] + (has_cluster ? ['cluster', 'ddata', 'http'] : [])
  settings = libraries[name]
  if name == 'http'
    lower_library = cluster_lib
    lower_dependency = casty_cluster_dep
  endif
  objects = []
  foreach unit, described : units
    if described['target'] != name
      continue
    endif
    # The header is precompiled for the level `light`. Without optimization, all levels are equal.
    fits_header = described['level'] == 'light' or (edited_apart and get_option('optimization') == '0')
    # Only a target can have its own level of optimization.
    compiled = static_library(
      'unit-' + unit,
      unit_inputs[unit],
      cpp_args: [
        casty_warnings,
        symbol_args,
        described['level'] == 'full' ? inlining_args : [],
        settings.get('defines', []),
        unit == 'persistence' ? libpq_defines : [],
      ],
      include_directories: [public, private],
      dependencies: [
        public_dependencies,
        settings.get('needs', []),
        name in ['cluster', 'http'] and fits_header ? precompiled['cluster'] : [],
      ],
      override_options: levels[described['level']],
      pic: get_option('default_library') != 'static' or get_option('b_staticpic'),
      build_by_default: false,
    )
    unit_objects += {unit: compiled.extract_all_objects(recursive: false)}
    objects += unit_objects[unit]
  endforeach

  options = {
    'objects': objects,
    'link_language': 'cpp',
    'link_args': library_link_args,
    'link_depends': 'exports.map',
    'dependencies': [lower_dependency, settings.get('needs', [])],
    'version': meson.project_version(),
    'soversion': soversion,
    'build_by_default': installs_all or not meson.is_subproject(),
    'install': installs_all,
    # The search path of a program does not apply to the libraries that only another library needs.
    'install_rpath': name == 'core' ? '' : own_folder,
  }
  # pkg-config fails, even for --cflags, when a package of Requires.private is not installed. Meson
  # lists the dependencies of a `library` there. It omits them for a `shared_library`, whose users need
  # none. `build_target` with that type does not have this effect.
  if shared
    built = shared_library('casty-' + name, kwargs: options)
  else
    built = library('casty-' + name, kwargs: options)
  endif
  if installs
    pkg.generate(
      built,
      description: settings['description'] + '; needs the headers of Boost and cereal',
      requires: lower_library,
      libraries: name == 'core' ? header_libraries : [],
      extra_cflags: name == 'core' ? bundled_args : [],
      variables: {
        'boost_version_min': versions_min['boost'],
        'cereal_version_min': versions_min['cereal'],
      },
    )
  endif
  installed_targets += built
  lower_library = built
  lower_dependency = declare_dependency(
    include_directories: public,
    link_with: built,
    dependencies: lower_dependency,
  )
  meson.override_dependency('casty-' + name, lower_dependency)
  # core_lib and casty_core_dep, and likewise for the others.
  set_variable(name + '_lib', built)
  set_variable('casty_@0@_dep'.format(name), lower_dependency)
endforeach

# Parts of the libraries, for programs of this repository that should not wait for the whole build.
#   casty_runtime_dep  local actors
#   casty_service_dep  casty-cluster and the libraries below it, without the test kit and the simulation
if not meson.is_subproject()
  parts = {'runtime': {'units': ['runtime', 'settings'], 'needs': spdlog}}
  if has_cluster
    service_units = []
    foreach unit, described : units
      if described['target'] in ['core', 'observe', 'cluster'] and unit not in ['testkit', 'simulation']
        service_units += unit
      endif
    endforeach
    service_needs = libraries['core']['needs'] + libraries['cluster']['needs']
    parts += {'service': {'units': service_units, 'needs': service_needs}}
  endif
  foreach name, part : parts
    objects = []
    foreach unit : part['units']
      objects += unit_objects[unit]
    endforeach
    archive = static_library('part-' + name, objects: objects, link_language: 'cpp', build_by_default: false)
    set_variable(
      'casty_@0@_dep'.format(name),
      declare_dependency(
        include_directories: public,
        link_whole: archive,
        dependencies: [public_dependencies, part['needs']],
      ),
    )
  endforeach
endif

if installs_linked
  # The script gets paths, because Meson would build each target among its arguments.
  library_paths = []
  foreach each : installed_targets
    library_paths += each.full_path()
  endforeach
  foreach tag : ['runtime', 'devel']
    meson.add_install_script(
      'sh', files('../tools/install_linked.sh'), tag, get_option('libdir'), soversion, library_paths,
      install_tag: tag,
    )
  endforeach
endif

if installs
  install_subdir('../tools/monitoring', install_dir: data_folder)
  if has_cluster
    install_data('../tools/casty-cert', install_dir: get_option('bindir'), install_mode: 'rwxr-xr-x')
  endif
  subdir('cmake')
endif
