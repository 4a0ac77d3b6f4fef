# Compatibility with earlier releases: see README.md.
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
  'protocol_5_samples.cpp',
  'protocol_6_samples.cpp',
  'protocol_7_samples.cpp',
  'protocol_samples.cpp',
  pic: false,
  kwargs: release_options,
)

test(
  'releases',
  executable(
    'test_releases',
    'levels.cpp',
    'node_protocol.cpp',
    'old_spellings.cpp',
    'serialized_events.cpp',
    'stored_data.cpp',
    'stored_values.cpp',
    link_with: [doctest_main, release_bank, protocol_samples],
    kwargs: release_options,
  ),
  suite: 'releases',
  timeout: 300,
)

test('signatures', python, args: files('signatures.py'), suite: 'releases')

if is_variable('ledger')
  test(
    'stored_ledger',
    python,
    args: [files('stored_ledger.py'), ledger],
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

if has_stores
  mixed_node = executable(
    'mixed_node',
    'mixed_node.cpp',
    link_with: release_bank,
    kwargs: release_options,
  )
  foreach name : ['stored_clusters', 'level_max']
    test(
      name,
      python,
      args: [files(name + '.py'), casty_tool, mixed_node, fs.parent(postgres_tools.full_path())],
      suite: 'releases',
      priority: 1,  # it mostly waits
      timeout: 600,
    )
  endforeach
  foreach suite : ['previous', 'older']
    test(
      'mixed_versions ' + suite,
      python,
      args: [
        files('mixed_versions.py'),
        suite,
        casty_tool,
        mixed_node,
        fs.parent(postgres_tools.full_path()),
        find_program('meson').full_path(),
        cpp.cmd_array(),
      ],
      suite: suite,
      is_parallel: false,
      timeout: 3600,  # the first run builds the earlier releases
    )
  endforeach
endif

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
    args: [
      files('backup_procedures.py'),
      casty_tool,
      moving_node,
      fs.parent(postgres_tools.full_path()),
      engine,
    ],
    suite: 'processes',
    priority: 1,  # it mostly waits
    timeout: 600,
  )
endforeach
if has_postgres_server
  test(
    'storage_moves',
    python,
    args: [
      files('storage_moves.py'),
      casty_tool,
      moving_node,
      fs.parent(postgres_tools.full_path()),
      find_program('meson').full_path(),
      cpp.cmd_array(),
    ],
    suite: 'older',
    is_parallel: false,
    timeout: 3600,  # the first run builds release 0.3
  )
  test(
    'switching_form',
    python,
    args: [
      files('switching_form.py'),
      executable('switching_node', 'switching_node.cpp', kwargs: release_options),
      fs.parent(postgres_tools.full_path()),
      find_program('meson').full_path(),
      cpp.cmd_array(),
    ],
    suite: 'older',
    is_parallel: false,
    timeout: 3600,  # the first run builds release 0.4
  )
  test(
    'taking_the_edition',
    python,
    args: [
      files('taking_the_edition.py'),
      'b2a3626a',
      casty_tool,
      executable('edition_node', 'edition_node.cpp', kwargs: release_options),
      find_program('meson').full_path(),
      cpp.cmd_array(),
    ],
    suite: 'previous',
    is_parallel: false,
    timeout: 3600,  # the first run builds the release
  )
  retiring_node = executable('retiring_node', 'retiring_node.cpp', kwargs: release_options)
  postgres_programs = fs.parent(postgres_tools.full_path())
  foreach commit : ['fe771399', 'b2a3626a']
    foreach name, arguments : {
      'commit_times': [moving_node, postgres_programs],
      'retired_types': [retiring_node, postgres_programs],
      'interrupted_erasure': [erasing_node],
    }
      test(
        name + ' ' + commit,
        python,
        args: [
          files(name + '.py'),
          commit,
          casty_tool,
          arguments,
          find_program('meson').full_path(),
          cpp.cmd_array(),
        ],
        suite: 'previous',
        is_parallel: false,
        timeout: 3600,  # the first run builds the release
      )
    endforeach
  endforeach
endif

if has_postgres_server and is_variable('ledger')
  test(
    'old_examples',
    python,
    args: [
      files('old_examples.py'),
      meson.project_build_root(),
      fs.parent(postgres_tools.full_path()),
      cpp.cmd_array(),
    ],
    depends: [ddata_lib, http_lib],
    suite: 'previous',
    is_parallel: false,
    timeout: 1800,
  )
  test(
    'old_tests',
    python,
    args: [
      files('old_tests.py'),
      'b2a3626a',
      meson.project_build_root(),
      casty_tool,
      fs.parent(postgres_tools.full_path()),
      cpp.cmd_array(),
    ],
    depends: [ddata_lib, http_lib],
    suite: 'previous',
    is_parallel: false,
    timeout: 2700,
  )
endif
