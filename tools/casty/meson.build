# The program `casty`, with which operators look at a running cluster and change it.
casty_tool = executable(
  'casty',
  'main.cpp',
  'arguments.cpp',
  'copy_report.cpp',
  'data_report.cpp',
  'json.cpp',
  'node_client.cpp',
  'report.cpp',
  'table.cpp',
  cpp_args: casty_warnings,
  include_directories: private,
  dependencies: casty_cluster_dep,
  install: true,
)
