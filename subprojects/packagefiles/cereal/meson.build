project('cereal', 'cpp', version: '1.3.2', license: 'BSD-3-Clause', meson_version: '>=1.0.1')
cereal_dep = declare_dependency(
  include_directories: include_directories('include', is_system: true),
  variables: {'headers': meson.current_source_dir() / 'include/cereal'},  # casty installs them
)
meson.override_dependency('cereal', cereal_dep)
