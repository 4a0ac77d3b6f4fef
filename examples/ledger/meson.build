utf8proc = dependency('libutf8proc', required: get_option('examples'))
iconv = dependency('iconv')

# All sources except the program and its options. The tests link them, too.
ledger_sources = [
  'account.cpp',
  'bank.cpp',
  'cluster/child_process.cpp',
  'cluster/failover_probe.cpp',
  'cluster/ledger_entities.cpp',
  'cluster/node.cpp',
  'cluster/run_nodes.cpp',
  'cluster/sharded_account.cpp',
  'cluster/sharded_bank.cpp',
  'cluster/stored_cluster.cpp',
  'cluster/temporary_folder.cpp',
  'csv/account_names.cpp',
  'csv/cells.cpp',
  'csv/header.cpp',
  'csv/normal_text.cpp',
  'csv/text_decoder.cpp',
  'failure_note.cpp',
  'fold.cpp',
  'generate.cpp',
  'generate_file.cpp',
  'input_digest.cpp',
  'input_file.cpp',
  'journal/account_table.cpp',
  'journal/audit.cpp',
  'journal/books.cpp',
  'journal/input_log.cpp',
  'journal/keep_table.cpp',
  'journal/node_files.cpp',
  'journal/place.cpp',
  'journal/shard_projections.cpp',
  'journal/statement.cpp',
  'line_parser.cpp',
  'line_reader.cpp',
  'look_up.cpp',
  'output_file.cpp',
  'progress.cpp',
  'rejects.cpp',
  'report.cpp',
  'settle_file.cpp',
  'signals.cpp',
  'stored_journal.cpp',
  'transaction_reader.cpp',
  'utf8.cpp',
  'verify_file.cpp',
  libpq.found() ? 'journal/postgres_place.cpp' : 'journal/no_postgres_place.cpp',
]
if unity_build
  ledger_sources = custom_target(
    'ledger.cc',
    output: ['ledger.cc'] + (edited_apart ? ['ledger_edited.cc'] : []),
    command: [unity, '--into', '@OUTDIR@', 'ledger', meson.current_source_dir(), ledger_sources],
    depend_files: edited_apart ? files(ledger_sources) : [],
  )
endif

ledger_include = include_directories('..')
if utf8proc.found() and libcrypto.found() and libssl.found()
  ledger_core = static_library(
    'ledger_core',
    ledger_sources,
    cpp_args: casty_warnings,
    include_directories: [ledger_include, public],
    dependencies: [public_dependencies, iconv, libcrypto, libpq, sqlite, utf8proc],
    override_options: lightly_optimized,
  )
  ledger_core_dep = declare_dependency(
    include_directories: ledger_include,
    link_with: ledger_core,
    dependencies: [iconv, libcrypto, libpq, sqlite, utf8proc],
  )
  ledger = executable(
    'ledger',
    'main.cpp',
    'options.cpp',
    cpp_args: casty_warnings,
    # With casty_cluster_dep, tools/demo would also wait for the test kit and the simulation.
    dependencies: [ledger_core_dep, casty_service_dep, cli11],
    override_options: barely_optimized,
  )
endif
