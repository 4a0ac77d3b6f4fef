benchmark_dep = dependency('benchmark', required: get_option('bench'))
if not benchmark_dep.found()
  message('Google Benchmark is missing: no benches are built')
  subdir_done()
endif

# Each benchmark measures one thing, and is named after it. `meson test --benchmark` runs them.
# Each one is also a test, which runs it once with little work.
bench_programs = [
  'micro/across_fan_in.cpp',
  'micro/across_ping_pong.cpp',
  'micro/ask_from_thread.cpp',
  'micro/ask_inside.cpp',
  'micro/asks_in_flight.cpp',
  'micro/chatty_groups.cpp',
  'micro/check_file.cpp',
  'micro/encode.cpp',
  'micro/fan_in.cpp',
  'micro/idle_system.cpp',
  'micro/imbalance.cpp',
  'micro/keeps_behavior.cpp',
  'micro/linear_time.cpp',
  'micro/memory_returned.cpp',
  'micro/open_file.cpp',
  'micro/persist_memory.cpp',
  'micro/persist_sqlite.cpp',
  'micro/ping_pong.cpp',
  'micro/recovery.cpp',
  'micro/recursion.cpp',
  'micro/ring.cpp',
  'micro/short_lives.cpp',
  'micro/spawn.cpp',
  'micro/stop.cpp',
  'micro/stream_store.cpp',
  'micro/terminated.cpp',
  'micro/watched_stops.cpp',
  'savina/bank_transaction.cpp',
  'savina/big.cpp',
  'savina/chameneos.cpp',
  'savina/cigarette_smokers.cpp',
  'savina/concurrent_dictionary.cpp',
  'savina/concurrent_sorted_list.cpp',
  'savina/counting.cpp',
  'savina/dining_philosophers.cpp',
  'savina/facility_location.cpp',
  'savina/filter_bank.cpp',
  'savina/fork_join_create.cpp',
  'savina/fork_join_throughput.cpp',
  'savina/guided_search.cpp',
  'savina/logistic_map.cpp',
  'savina/nqueens.cpp',
  'savina/over_relaxation.cpp',
  'savina/pi_precision.cpp',
  'savina/pingpong.cpp',
  'savina/producer_consumer.cpp',
  'savina/quicksort.cpp',
  'savina/radix_sort.cpp',
  'savina/shortest_paths.cpp',
  'savina/sieve.cpp',
  'savina/skynet.cpp',
  'savina/thread_ring.cpp',
  'savina/trapezoid.cpp',
  'savina/unbalanced_cobwebbed_tree.cpp',
  'soak/random_load.cpp',
]

bench_main = static_library(
  'bench_main',
  'support/ageing.cpp',
  'support/allocations.cpp',
  'support/main.cpp',
  'support/two_cores.cpp',
  # Sanitizers replace malloc themselves.
  cpp_args: [casty_warnings, get_option('b_sanitize') == 'none' ? [] : ['-DBENCH_SANITIZED']],
  include_directories: [public, private],
  dependencies: [public_dependencies, benchmark_dep],
)
# Uses a private server, like the tests.
postgres_args = []
postgres_tools = find_program(
  'pg_ctl',
  dirs: run_command('sh', '-c', 'ls -d /usr/lib/postgresql/*/bin 2>/dev/null || true', check: false)
    .stdout().split(),
  required: false,
)
if libpq.found() and postgres_tools.found()
  bench_programs += 'micro/persist_postgres.cpp'
  postgres_args = ['-DCASTY_POSTGRES_BIN="@0@"'.format(fs.parent(postgres_tools.full_path()))]
endif

# Benchmarks between nodes, if these are built.
node_programs = []
if is_variable('casty_cluster_dep')
  node_programs = [
    'micro/entities.cpp', 'micro/remote_ping_pong.cpp', 'micro/remote_tell.cpp',
    'micro/simulation.cpp', 'micro/linear_time_node.cpp', 'cluster/member_changes.cpp',
    'micro/remote_source.cpp', 'cluster/attacks.cpp',
  ]
  cluster_dep = [casty_cluster_dep, boost]
  # `attacks` creates certificates with tools/casty-cert, also in a build without tests.
  bench_source_path = static_library(
    'bench_source_path',
    '../tests/support/source_path.cpp',
    cpp_args: '-DCASTY_SOURCE_ROOT="@0@"'.format(meson.project_source_root()),
    include_directories: include_directories('../tests'),
  )
endif

# Savina needs only local actors. Calls into a static runtime are faster, so its figures are valid for
# a shared casty-core only if the runtime is a shared library, too.
savina_runtime = casty_runtime_dep
if get_option('default_library') != 'static'
  savina_runtime = declare_dependency(
    include_directories: public,
    link_with: shared_library(
      'savina_runtime',
      dependencies: casty_runtime_dep,
      link_language: 'cpp',
      link_args: library_link_args,
      link_depends: '../src/exports.map',
    ),
    dependencies: public_dependencies,
  )
endif

bench_executables = []
foreach program : bench_programs + node_programs
  name = program.split('/')[1].split('.')[0]
  # A program links only the libraries that it uses, so that bench/run builds no others.
  if program.startswith('savina/')
    linked = savina_runtime
  elif program in node_programs
    linked = [cluster_dep, name == 'entities' ? casty_ddata_dep : []]
  else
    linked = [casty_core_dep, sqlite, name == 'persist_postgres' ? libpq : []]
  endif
  bench = executable(
    'bench_' + name,
    program,
    cpp_args: [casty_warnings, name == 'persist_postgres' ? postgres_args : []],
    link_whole: bench_main,
    link_with: name == 'attacks' ? bench_source_path : [],
    include_directories: [include_directories('../tests'), private],
    dependencies: [linked, benchmark_dep],
  )
  bench_executables += bench
  benchmark(name, bench, suite: 'bench', timeout: 900)
  # The slow test `attacks` runs all attacks.
  only = name == 'attacks' ? ['--benchmark_filter=lookups'] : []
  test('bench ' + name, bench, args: ['--tiny', only], suite: 'bench', timeout: 120)
endforeach

subdir('rivals')

# For bench/instructions/count.
bench_instructions = executable(
  'bench_instructions',
  'instructions/scenarios.cpp',
  cpp_args: casty_warnings,
  dependencies: casty_observe_dep,
)

# The script that compares all results with the goals and with other libraries.
foreach suites : [['micro', 'savina'], ['goals']]
  name = '_'.join(suites)
  test(
    'bench run ' + name,
    python,
    args: [
      files('run'),
      suites,
      '--build', meson.project_build_root(),
      '--tiny',
      '--json', meson.current_build_dir() / name + '.json',
      '--svg', meson.current_build_dir() / name + '.svg',
    ],
    depends: [bench_executables, bench_instructions, rival_programs],
    suite: 'bench',
    timeout: 240,
  )
endforeach

# One benchmark and one scenario with processes.
if is_variable('admin_node')
  test(
    'bench run cluster_failures',
    python,
    args: [
      files('run'),
      ['cluster', 'failures'],
      '--build', meson.project_build_root(),
      '--tiny',
      '--filter', 'three',
    ],
    depends: [bench_executables, admin_node, casty_tool],
    suite: 'bench',
    timeout: 240,
  )
endif

if is_variable('ledger')
  test(
    'bench run ledger',
    python,
    args: [files('run'), 'failures', '--build', meson.project_build_root(), '--tiny', '--filter', 'ledger'],
    depends: ledger,
    suite: 'bench',
    timeout: 300,
  )
endif

# Real processes, beside Redis and etcd if these are installed.
if is_variable('casty_cluster_dep')
  replication_programs = [
    executable(
      'bench_counter_node',
      'replication/counter_node.cpp',
      cpp_args: [casty_warnings, libpq.found() ? '-DCASTY_HAS_POSTGRES' : []],
      include_directories: private,
      dependencies: cluster_dep,
    ),
    executable(
      'bench_data_node',
      'replication/data_node.cpp',
      cpp_args: casty_warnings,
      include_directories: private,
      dependencies: [cluster_dep, casty_ddata_dep],
    ),
    executable(
      'bench_overload_node',
      'replication/overload_node.cpp',
      cpp_args: casty_warnings,
      include_directories: private,
      dependencies: cluster_dep,
    ),
    executable(
      'bench_service_node',
      'replication/service_node.cpp',
      cpp_args: casty_warnings,
      dependencies: cluster_dep,
    ),
    executable(
      'bench_store_client',
      'replication/store_client.cpp',
      cpp_args: [casty_warnings, libpq.found() ? '-DCASTY_HAS_POSTGRES' : []],
      dependencies: libpq,
    ),
  ]
  test(
    'bench run replication',
    python,
    args: [
      files('run'), 'replication', 'data', 'catch_up', 'overload',
      '--build', meson.project_build_root(), '--tiny',
    ],
    depends: replication_programs,
    suite: 'bench',
    is_parallel: false,  # the profile fast needs idle cores
    timeout: 300,
  )
  test(
    'bench run service',
    python,
    args: [files('run'), 'service', '--build', meson.project_build_root(), '--tiny'],
    depends: replication_programs,
    suite: 'bench',
    timeout: 300,
  )
  # It replaces functions of the C library that sanitizers replace, too.
  if get_option('b_sanitize') == 'none'
    main_paths = executable(
      'bench_main_paths',
      'instructions/feature_paths.cpp',
      'instructions/main_paths.cpp',
      'support/slow_clock.cpp',
      cpp_args: casty_warnings,
      dependencies: [cluster_dep, cpp.find_library('dl', required: false)],
    )
    test(
      'bench run counts',
      python,
      args: [files('run'), 'counts', '--build', meson.project_build_root(), '--tiny'],
      depends: [main_paths, replication_programs],
      suite: 'bench',
      timeout: 600,
    )
  endif
  # Without `job_instructions`: on a busy machine, nodes under callgrind lose their member leases.
  test(
    'bench run goal_counts',
    python,
    args: [
      files('run'), 'goal_counts',
      '--build', meson.project_build_root(), '--tiny', '--filter', 'actors|job_calls',
    ],
    depends: [bench_instructions, replication_programs],
    suite: 'bench',
    timeout: 300,
  )
  http_node = executable(
    'bench_http_node',
    'replication/service_node.cpp',
    cpp_args: [casty_warnings, '-DWITH_GATEWAY'],
    dependencies: [cluster_dep, casty_http_dep],
  )
  # `meson test --test-args='--npm FOLDER'` adds the rivals.
  test(
    'bench run http',
    python,
    args: [files('run'), 'http', '--build', meson.project_build_root(), '--tiny'],
    depends: [http_node, replication_programs],
    suite: 'bench',
    timeout: 300,
  )
  aged_node = executable(
    'bench_aged_node',
    'replication/aged_node.cpp',
    'support/slow_reads.cpp',
    cpp_args: casty_warnings,
    dependencies: cluster_dep,
  )
  test(
    'bench run aged',
    python,
    args: [
      files('run'), 'aged',
      '--build', meson.project_build_root(), '--tiny', '--filter', 'small|turnover',
    ],
    depends: aged_node,
    suite: 'bench',
    timeout: 600,
  )
endif

test('bench goals', python, args: files('support/goals_test.py'), suite: 'bench')
test('bench limits', python, args: files('support/limits_test.py'), suite: 'bench')
test('bench rounds', python, args: files('support/rounds_test.py'), suite: 'bench')
test('bench commit', python, args: files('support/commit_test.py'), suite: 'bench')
test('bench interruption', python, args: files('support/interruption_test.py'), suite: 'bench')
needs_test = [files('support/needs_test.py'), meson.project_build_root()]
test('bench needs', python, args: [needs_test, 'Selection'], suite: 'bench', timeout: 120)
test('bench names', python, args: [needs_test, 'Programs'], depends: bench_executables, suite: 'bench')

# The compile time of casty. A sanitizer does not affect it, so the test is then skipped.
measure = files('compile_time/measure.py')
run_target('bench_compile_time', command: [python, measure, meson.project_build_root()])
benchmark('compile time', python, args: [measure, meson.project_build_root()], suite: 'bench', timeout: 1200)
if get_option('b_sanitize') == 'none'
  test(
    'bench compile time',
    python,
    args: [measure, meson.project_build_root(), '--tiny', cpp.cmd_array()[-1]],
    suite: 'bench',
    timeout: 240,
  )
endif

if get_option('tests').allowed()
  foreach scenario : ['ping-pong', 'ask', 'spawn']
    test('instructions ' + scenario, bench_instructions, args: [scenario, '1000'], suite: 'bench')
  endforeach
endif
bench_file_instructions = executable(
  'bench_file_instructions',
  'instructions/file_scenarios.cpp',
  cpp_args: casty_warnings,
  include_directories: [include_directories('../tests'), private],
  dependencies: casty_core_dep,
)
test('file instructions', bench_file_instructions, args: ['both', '2', '200', '5000'], suite: 'bench')
if libcrypto.found() and libssl.found()
  bench_remote_instructions = executable(
    'bench_remote_instructions',
    'instructions/remote_scenarios.cpp',
    cpp_args: casty_warnings,
    dependencies: casty_cluster_dep,
  )
  bench_data_instructions = executable(
    'bench_data_instructions',
    'instructions/data_scenarios.cpp',
    cpp_args: casty_warnings,
    dependencies: casty_ddata_dep,
  )
  foreach form, macro : {'hosted': '-DHOSTED', 'sourced': '-UHOSTED'}
    entity_program = executable(
      'bench_' + form + '_instructions',
      'instructions/entity_scenarios.cpp',
      cpp_args: [casty_warnings, macro],
      dependencies: casty_cluster_dep,
    )
    if get_option('tests').allowed()
      test(form + ' instructions', entity_program, args: ['batched', '1000'], suite: 'bench')
    endif
  endforeach
  executable(
    'bench_gateway',
    'replication/gateway_node.cpp',
    cpp_args: casty_warnings,
    dependencies: casty_http_dep,
  )
  bench_operations = executable(
    'bench_operations',
    'replication/operations_node.cpp',
    cpp_args: casty_warnings,
    dependencies: casty_http_dep,
  )
  if get_option('tests').allowed()
    test(
      'bench operations',
      python,
      args: [files('operations'), '--tiny', meson.project_build_root()],
      depends: [bench_operations, casty_tool],
      suite: 'bench',
      timeout: 120,
    )
  endif
  bench_archives = executable(
    'bench_archives',
    'replication/archives.cpp',
    cpp_args: casty_warnings,
    include_directories: [include_directories('../tests'), private],
    dependencies: casty_cluster_dep,
  )
  bench_messages = executable(
    'bench_messages',
    'replication/messages.cpp',
    cpp_args: [casty_warnings, libpq.found() ? '-DCASTY_HAS_POSTGRES' : []],
    include_directories: [include_directories('../tests'), private],
    dependencies: casty_cluster_dep,
  )
  if get_option('tests').allowed()
    test('archives', bench_archives, args: ['3', '10000'], suite: 'bench', timeout: 300)
    foreach mode : ['speed', 'memory']
      test('messages ' + mode, bench_messages, args: [mode, '200'], suite: 'bench', timeout: 300)
    endforeach
    test('data instructions', bench_data_instructions, args: ['pipelined', '1000'], suite: 'bench')
    foreach scenario : ['tell', 'ask']
      test(
        'remote instructions ' + scenario,
        bench_remote_instructions,
        args: [scenario, '1000'],
        suite: 'bench',
      )
    endforeach
  endif
endif

if is_variable('casty_cluster_dep')
  bench_footprint = executable(
    'bench_footprint',
    'replication/footprint.cpp',
    cpp_args: casty_warnings,
    include_directories: private,
    dependencies: casty_cluster_dep,
  )
  test('bench footprint', bench_footprint, args: ['200', 'reminder'], suite: 'bench', timeout: 120)
  dead_destinations = executable(
    'bench_dead_destinations',
    'calls/dead_destinations.cpp',
    cpp_args: casty_warnings,
    dependencies: casty_cluster_dep,
  )
  test('bench dead_destinations', dead_destinations, args: '--tiny', suite: 'bench', timeout: 120)
endif
