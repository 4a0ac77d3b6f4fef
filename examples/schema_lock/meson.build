check_schemas = executable(
  'check_schemas',
  'main.cpp',
  dependencies: casty_cluster_dep,
  override_options: unoptimized,
)
if meson.can_run_host_binaries()
  custom_target(
    input: 'schema.lock',
    output: 'schemas.checked',
    command: [check_schemas, '@INPUT@'],
    capture: true,
    build_by_default: true,
  )
endif
if get_option('tests').allowed()
  test('check_schemas', check_schemas, args: files('schema.lock'), suite: 'example')
endif
