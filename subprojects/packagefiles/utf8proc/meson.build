project('utf8proc', 'c', version: '2.9.0', license: 'MIT', meson_version: '>=1.0.1')
utf8proc_dep = declare_dependency(
  compile_args: '-DUTF8PROC_STATIC',
  include_directories: include_directories('.', is_system: true),
  link_with: static_library('utf8proc', 'utf8proc.c', c_args: '-DUTF8PROC_STATIC'),
)
meson.override_dependency('libutf8proc', utf8proc_dep)
