# The program `casty`, with which operators look at a running program and change its cluster.
tool_sources = [
  'main.cpp',
  'actor_report.cpp',
  'archive_check.cpp',
  'arguments.cpp',
  'copy_report.cpp',
  'data_report.cpp',
  'help_texts.cpp',
  'inspect.cpp',
  'journal_report.cpp',
  'journal_source.cpp',
  'json.cpp',
  'node_client.cpp',
  'report.cpp',
  'table.cpp',
  'transfers.cpp',
  # So that it does not need casty-cluster:
  '../../src/archive/archive_reader.cpp',
  '../../src/net/transport/host_and_port.cpp',
  '../../src/sharding/storage/part_messages.cpp',
]
if unity_build
  tool_sources = custom_target(
    output: 'casty.cc',
    command: [unity, '--into', '@OUTDIR@', 'casty', meson.current_source_dir(), tool_sources],
  )
endif
casty_tool = executable(
  'casty',
  tool_sources,
  cpp_args: casty_warnings,
  include_directories: private,
  dependencies: [casty_observe_dep, cli11],
  # It mostly waits for a node, so optimizing it would only slow down the build.
  override_options: ['optimization=0'],
  install: true,
)
