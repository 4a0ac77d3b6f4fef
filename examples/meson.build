# Each program ends by itself. A test compares its output with its last comment.
example_programs = [
  '00_hello.cpp',
  '01_bank_account.cpp',
  '02_ask.cpp',
  '03_monitor.cpp',
  '04_manager.cpp',
  '05_cart.cpp',
  '06_with_state.cpp',
  '07_corners.cpp',
  '08_supervision.cpp',
  '09_lifecycle.cpp',
  '10_events.cpp',
  '11_mailbox.cpp',
  '12_scheduling.cpp',
  '13_configuration.cpp',
  '14_routers.cpp',
  '15_testing.cpp',
  '16_blocking.cpp',
  '17_event_sourcing.cpp',
  '21_http.cpp',
  '34_traces.cpp',
  '38_value_types.cpp',
  '39_protocols.cpp',
  '40_shared_handlers.cpp',
  '41_event_loops.cpp',
  '42_states.cpp',
  '43_requests.cpp',
]

# The small programs run for a moment, so optimizing them would only slow down the build.
small = {'cpp_args': casty_warnings, 'override_options': unoptimized}

# tools/demo shows this program before the journals and the parser of TOML are compiled.
first_actor = executable('first_actor', '00_hello.cpp', dependencies: casty_runtime_dep, kwargs: small)
if get_option('tests').allowed()
  test(
    'first_actor',
    python,
    args: [files('../tests/support/check_output.py', '00_hello.cpp'), first_actor],
    suite: ['example', 'first'],
  )
endif

example_dependencies = {}
foreach program : example_programs
  example_dependencies += {program: casty_core_dep}
endforeach
if libcrypto.found() and libssl.found()
  foreach program : ['20_simulation.cpp', '22_cluster.cpp', '23_cluster_services.cpp',
                     '24_sharding.cpp', '25_task_queue.cpp', '27_replication.cpp',
                     '28_replicated_files.cpp', '32_projection.cpp', '33_observing.cpp',
                     '37_sources.cpp', '44_testing_entities.cpp']
    example_dependencies += {program: casty_cluster_dep}
  endforeach
  example_dependencies += {
    'shop/main.cpp': declare_dependency(dependencies: casty_http_dep, sources: 'shop/bank.cpp'),
    '29_distributed_data.cpp': casty_ddata_dep,
    '30_job_queue.cpp': casty_ddata_dep,
    '31_fencing_token.cpp': [casty_ddata_dep, sqlite],
    '36_chat.cpp': casty_ddata_dep,
  }
endif

foreach program, dependency : example_dependencies
  example = executable(
    program.split('.')[0].split('/')[0],
    program,
    dependencies: [dependency, precompiled['unoptimized']],
    kwargs: small,
  )
  if get_option('tests').allowed()
    test(
      program.split('.')[0].split('/')[0],
      python,
      args: [files('../tests/support/check_output.py', program), example],
      suite: program == '33_observing.cpp' ? ['example', 'first'] : 'example',
      timeout: 120,
    )
  endif
  if program == 'shop/main.cpp'
    shop_example = example
    shop_client = executable(
      'shop_client',
      'shop/client.cpp',
      dependencies: [casty_cluster_dep, precompiled['unoptimized']],
      kwargs: small,
    )
    if get_option('tests').allowed()
      test(
        'shop_client',
        python,
        args: [files('../tests/examples/shop_client.py'), example, shop_client],
        suite: 'example',
        timeout: 120,
      )
    endif
  endif
endforeach

# The project of docs/getting-started.md. Users build it with the build file in its folder.
getting_started = executable(
  'getting_started',
  'getting_started/main.cpp',
  dependencies: [casty_core_dep, precompiled['unoptimized']],
  kwargs: small,
)
getting_started_test = executable(
  'getting_started_test',
  'getting_started/counter_test.cpp',
  dependencies: [casty_core_dep, precompiled['unoptimized']],
  kwargs: small,
)
if get_option('tests').allowed()
  test(
    'getting_started',
    python,
    args: [
      files('../tests/support/check_output.py', 'getting_started/main.cpp'),
      getting_started,
    ],
    suite: 'example',
  )
  test('getting_started_test', getting_started_test, suite: 'example')
endif

# tests/install/tutorial.py builds and runs these. The targets give the linter its commands.
if libcrypto.found() and libssl.found()
  foreach program : ['getting_started/day.cpp', 'getting_started/museum_test.cpp',
                     'getting_started/stored.cpp', 'getting_started/node.cpp',
                     'getting_started/ticket.cpp', 'getting_started/service.cpp']
    executable(
      program.underscorify(),
      program,
      dependencies: [casty_http_dep, precompiled['unoptimized']],
      build_by_default: false,
      kwargs: small,
    )
  endforeach
endif

# Their tests need a server, and are in tests/.
postgres_examples = {}
if libpq.found()
  postgres_dependencies = {'18_postgres.cpp': casty_core_dep}
  if libcrypto.found() and libssl.found()
    postgres_dependencies += {
      '26_durable_entities.cpp': casty_cluster_dep,
      '35_scaling.cpp': casty_cluster_dep,
    }
  endif
  foreach program, dependency : postgres_dependencies
    postgres_examples += {
      program: executable(
        program.split('.')[0],
        program,
        dependencies: [dependency, precompiled['unoptimized']],
        kwargs: small,
      ),
    }
  endforeach
endif

if libcrypto.found() and libssl.found()
  two_nodes_example = executable(
    '19_two_nodes',
    '19_two_nodes.cpp',
    dependencies: [casty_cluster_dep, precompiled['unoptimized']],
    kwargs: small,
  )
  if get_option('tests').allowed()
    test(
      '19_two_nodes',
      python,
      args: [files('../tests/remote/two_processes.py'), two_nodes_example],
      suite: 'example',
    )
  endif
  subdir('schema_lock')
endif

subdir('ledger')
