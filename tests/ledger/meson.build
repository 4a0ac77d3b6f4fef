# The ledger's own tests; each includes "ledger/<header>.hpp".
ledger_tests = [
  'account.cpp',
  'bank.cpp',
  'csv/cells.cpp',
  'csv/normal_text.cpp',
  'csv/text_decoder.cpp',
  'fold.cpp',
  'generate.cpp',
  'input_digest.cpp',
  'journal/account_table.cpp',
  'journal/audit.cpp',
  'journal/books.cpp',
  'journal/events.cpp',
  'journal/node_files.cpp',
  'journal/place.cpp',
  'journal/shard_projections.cpp',
  'journal/statement.cpp',
  'journal/stop_at_failure.cpp',
  'line_parser.cpp',
  'line_parser_fuzz.cpp',
  'line_reader.cpp',
  'output_file.cpp',
  'progress.cpp',
  'rejects.cpp',
  'report.cpp',
  'transaction_reader.cpp',
  'utf8.cpp',
]
if unity_build
  listed = []
  foreach source : ledger_tests
    listed += 'ledger' / source
  endforeach
  arguments = ['--isolate', 'ledger', meson.project_source_root() / 'tests', listed]
  ledger_tests = [
    custom_target(
      'ledger_units',
      output: run_command(unity, arguments, check: true).stdout().split(),
      command: [unity, '--into', '@OUTDIR@', arguments],
      depend_files: files(ledger_tests),
    ),
  ]
endif

if is_variable('ledger_core_dep') and ledger_tests.length() > 0
  test(
    'ledger',
    executable(
      'test_ledger',
      ledger_tests,
      cpp_args: test_args,
      include_directories: include_directories('..'),
      link_with: doctest_main,
      dependencies: [ledger_core_dep, casty_cluster_dep, doctest, rapidcheck, precompiled['unoptimized']],
      override_options: unoptimized,
    ),
    suite: 'ledger',
    timeout: 120,
  )
  test(
    'ledger_cli',
    python,
    args: [files('ledger_cli.py'), ledger],
    env: libpq.found() and postgres_tools.found() ? {
      'CASTY_POSTGRES_BIN': fs.parent(postgres_tools.full_path()),
    } : {},
    suite: 'ledger',
    priority: 1,  # it mostly waits
    timeout: 400,
  )
  test(
    'ledger_csv_cli',
    python,
    args: [files('csv_cli.py'), ledger],
    suite: 'ledger',
    timeout: 300,
  )
  test(
    'ledger_replicated_cli',
    python,
    args: [files('replicated_cli.py'), ledger],
    suite: 'ledger',
    timeout: 300,
  )
  if has_stores and not sanitized
    test(
      'ledger_deploy_cli',
      find_program('/usr/bin/python3', 'python3'),  # Debian installs PyYAML for its own Python
      args: [files('deploy_cli.py'), ledger, casty_tool, fs.parent(postgres_tools.full_path())],
      suite: 'processes',
      timeout: 400,
    )
  endif
  if not sanitized
    test(
      'ledger_systemd_unit',
      python,
      args: [files('systemd_unit.py'), meson.project_build_root(), ledger, casty_tool],
      suite: 'systemd',
      timeout: 600,
    )
  endif
endif
