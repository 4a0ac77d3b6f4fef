# The program `casty`, with which operators look at a running program and change its cluster.
# src/sources.txt lists its sources.
casty_tool = executable(
  'casty',
  unit_inputs['casty'],
  cpp_args: casty_warnings,
  include_directories: private,
  dependencies: [casty_observe_dep, cli11],
  # It mostly waits for a node, so optimizing it would only slow down the build.
  override_options: levels[units['casty']['level']],
  install: installs,
  # It starts without LD_LIBRARY_PATH in any prefix.
  install_rpath: own_folder / '..' / get_option('libdir'),
)
installed_targets += casty_tool
