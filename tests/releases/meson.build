# Stored data of all releases, and clusters with the last one: see README.md.
if not is_variable('casty_cluster_dep')
  subdir_done()
endif

has_postgres_server = libpq.found() and postgres_tools.found()
release_options = {
  'cpp_args': [test_args, has_postgres_server ? [postgres_args, '-DCASTY_HAS_POSTGRES'] : []],
  'include_directories': [private, include_directories('..')],
  'dependencies': [casty_ddata_dep, doctest, libpq, precompiled['unoptimized']],
  'override_options': ['optimization=0'],
}
release_bank = static_library('release_bank', 'bank.cpp', pic: false, kwargs: release_options)
protocol_samples = static_library(
  'protocol_samples',
  'client_samples.cpp',
  'entity_samples.cpp',
  'protocol_samples.cpp',
  'replication_samples.cpp',
  pic: false,
  kwargs: release_options,
)

test(
  'releases',
  executable(
    'test_releases',
    'node_protocol.cpp',
    'serialized_events.cpp',
    'stored_data.cpp',
    'stored_formats.cpp',
    'stored_values.cpp',
    link_with: [doctest_main, release_bank, protocol_samples],
    kwargs: release_options,
  ),
  suite: 'releases',
  timeout: 300,
)

postgres_programs = has_postgres_server ? [fs.parent(postgres_tools.full_path())] : []

if is_variable('ledger')
  test(
    'stored_ledger',
    python,
    args: [files('stored_ledger.py'), ledger, postgres_programs],
    suite: 'ledger',
    timeout: 300,
  )
endif

# record.py builds these with the libraries of a release. The targets serve editors and linters.
foreach source : ['write_journal.cpp', 'write_lock.cpp', 'write_node.cpp', 'write_protocol.cpp',
                  'write_values.cpp']
  executable(
    fs.stem(source),
    source,
    link_with: [release_bank, protocol_samples],
    build_by_default: false,
    kwargs: release_options,
  )
endforeach

# The scripts of the suite `previous` build the last release with these. The first run is slow.
build_tools = has_postgres_server ? [find_program('meson').full_path(), cpp.cmd_array()] : []
previous = {'suite': 'previous', 'is_parallel': false, 'timeout': 3600}

if has_stores
  mixed_node = executable(
    'mixed_node',
    'mixed_node.cpp',
    link_with: release_bank,
    kwargs: release_options,
  )
  test(
    'stored_clusters',
    python,
    args: [files('stored_clusters.py'), casty_tool, mixed_node, postgres_programs],
    suite: 'releases',
    priority: 1,  # it mostly waits
    timeout: 1200,
  )
  test(
    'mixed_versions',
    python,
    args: [files('mixed_versions.py'), casty_tool, mixed_node, postgres_programs, build_tools],
    kwargs: previous,
  )
endif

test(
  'stored_services',
  python,
  args: [
    files('stored_services.py'),
    casty_tool,
    executable('meter_node', 'meter_node.cpp', kwargs: release_options),
    postgres_programs,
  ],
  suite: 'releases',
  priority: 1,  # it mostly waits
  timeout: 600,
)

erasing_node = executable('erasing_node', 'erasing_node.cpp', kwargs: release_options)
test(
  'stored_erasure',
  python,
  args: [files('stored_erasure.py'), casty_tool, erasing_node],
  suite: 'releases',
  timeout: 300,
)

moving_node = executable(
  'moving_node',
  'moving_node.cpp',
  link_with: release_bank,
  kwargs: release_options,
)
test(
  'transfers_cli',
  python,
  args: [files('transfers_cli.py'), casty_tool, moving_node],
  suite: 'processes',
  priority: 1,  # it mostly waits
  timeout: 600,
)
foreach engine : has_stores ? ['Raft', 'Postgres', 'Etcd'] : []
  test(
    'backup_procedures ' + engine,
    python,
    args: [files('backup_procedures.py'), casty_tool, moving_node, postgres_programs, engine],
    suite: 'processes',
    priority: 1,  # it mostly waits
    timeout: 600,
  )
endforeach

if has_postgres_server
  retiring_node = executable('retiring_node', 'retiring_node.cpp', kwargs: release_options)
  switching_node = executable('switching_node', 'switching_node.cpp', kwargs: release_options)
  foreach name, programs : {
    'retired_types': [casty_tool, retiring_node],
    'storage_moves': [casty_tool, moving_node],
    'switching_form': [switching_node],
  }
    test(
      name,
      python,
      args: [files(name + '.py'), programs, postgres_programs],
      suite: 'processes',
      priority: 1,  # it mostly waits
      timeout: 900,
    )
  endforeach
  test(
    'retired_types with the last release',
    python,
    args: [files('retired_types.py'), casty_tool, retiring_node, postgres_programs, build_tools],
    kwargs: previous,
  )
  test(
    'interrupted_erasure',
    python,
    args: [files('interrupted_erasure.py'), casty_tool, erasing_node, build_tools],
    kwargs: previous,
  )
endif

if has_postgres_server and is_variable('ledger')
  test(
    'old_examples',
    python,
    args: [
      files('old_examples.py'),
      meson.project_build_root(),
      postgres_programs,
      cpp.cmd_array(),
    ],
    depends: [ddata_lib, http_lib],
    kwargs: previous,
  )
endif
