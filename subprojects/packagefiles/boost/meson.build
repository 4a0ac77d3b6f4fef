project('boost', 'cpp', version: '1.81.0', license: 'BSL-1.0', meson_version: '>=1.0.1')
boost_dep = declare_dependency(
  include_directories: include_directories('.', is_system: true),
  variables: {'headers': meson.current_source_dir() / 'boost'},  # casty installs them
)
meson.override_dependency('boost', boost_dep)
