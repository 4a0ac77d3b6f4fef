# casty as others use it. `static`, `subproject` and `wrap` compile the libraries again.
ways = {'installed': 'install', 'static': 'slow', 'subproject': 'slow', 'wrap': 'wrap'}
# The commands of the tutorial link shared libraries, and need a network namespace.
if shared and libcrypto.found() and libssl.found()
  ways += {'tutorial': 'processes'}
endif
foreach way, suite : ways
  test(
    way,
    python,
    args: [
      files('use.py'),
      way,
      find_program('meson').full_path(),
      meson.project_source_root(),
      meson.project_build_root(),
      meson.current_build_dir() / way,
      cpp.cmd_array(),
    ],
    depends: [installed_targets, casty_tool],
    suite: suite,
    is_parallel: way != 'tutorial',
    # `subproject` compiles each source alone.
    timeout: way == 'subproject' ? 5400 : 1800,
  )
endforeach

if shared
  exporting = [core_lib, observe_lib]
  if libcrypto.found() and libssl.found()
    exporting += [cluster_lib, ddata_lib]
  endif
  test(
    'exported_symbols',
    python,
    args: [files('../support/exported_symbols.py'), exporting],
    suite: 'install',
  )
endif

if shared and libcrypto.found() and libssl.found()
  plugin = shared_module(
    'plugin',
    'plugin.cpp',
    cpp_args: casty_warnings,
    dependencies: casty_cluster_dep,
    override_options: unoptimized,
  )
  test(
    'dlopen',
    python,
    args: [files('load_plugin.py'), plugin, core_lib, cluster_lib],
    suite: 'install',
  )
endif

if has_cluster and cpp.get_id() == 'gcc'
  test(
    'precompiled',
    python,
    args: [files('precompiled.py'), meson.project_build_root() / 'compile_commands.json', cpp.cmd_array()],
    suite: 'install',
    timeout: 300,
  )
endif

test(
  'system_headers',
  python,
  args: [files('system_headers.py'), meson.project_build_root() / 'compile_commands.json', cpp.cmd_array()],
  suite: 'install',
  timeout: 120,
)

meson_program = find_program('meson').full_path()
test('getting', python, args: [files('getting.py'), meson_program], suite: 'install', timeout: 300)
test(
  'fetching',
  python,
  args: [files('fetching.py'), meson.current_build_dir() / 'fetching', cpp.cmd_array()],
  suite: 'wrap',
  timeout: 1800,
)
test(
  'fallbacks',
  python,
  args: [files('fallbacks.py'), meson_program, meson.current_build_dir() / 'fallbacks', cpp.cmd_array()],
  suite: 'wrap',
  timeout: 1800,
)
# Programs with flags of their own. Sanitizers of the whole build would conflict with them.
if shared and libcrypto.found() and libssl.found() and not sanitized
  hidden = {
    'dependencies': [casty_cluster_dep, dependency('dl')],
    'gnu_symbol_visibility': 'inlineshidden',
    'override_options': unoptimized,
  }
  guest_host = executable(
    'host',
    'guest/host.cpp',
    cpp_args: [casty_warnings, '-fno-pie'],
    link_args: '-no-pie',
    kwargs: hidden,
  )
  # The loader never unloads a library with the unique symbols of g++.
  unloadable = [casty_warnings, cpp.get_supported_arguments('-fno-gnu-unique')]
  guest_events = static_library(
    'hidden_events',
    'guest/events.cpp',
    cpp_args: [unloadable, '-fno-rtti'],
    pic: true,
    kwargs: hidden,
  )
  guest_plugin = shared_module(
    'hidden_plugin',
    'guest/plugin.cpp',
    cpp_args: unloadable,
    link_with: guest_events,
    kwargs: hidden,
  )
  test('guest_plugin', python, args: [files('guest.py'), 'plugin', guest_host, guest_plugin], suite: 'install')
endif
if shared and has_cluster and libpq.found() and not sanitized
  consumer_hello = executable(
    'hello',
    'consumer/hello.cpp',
    dependencies: casty_core_dep,
    override_options: unoptimized,
  )
  # The test links it in several ways.
  libpq_user = static_library(
    'pq_user',
    'libpq_user.cpp',
    cpp_args: casty_warnings,
    dependencies: casty_cluster_dep,
    override_options: unoptimized,
  )
  test(
    'libpq',
    python,
    args: [files('libpq.py'), consumer_hello, libpq_user, core_lib, cpp.cmd_array()],
    depends: cluster_lib,
    suite: 'install',
    timeout: 300,
  )
endif
if not sanitized
  guest_flags = {
    'signals': [],
    'address': ['-fsanitize=address,undefined', '-D_GLIBCXX_SANITIZE_VECTOR'],
    'thread': ['-fsanitize=thread'],
  }
  foreach subject, flags : guest_flags
    if cpp.links('int main() {}', args: flags, name: 'a program for guest_' + subject)
      server = executable(
        subject + '_server',
        'guest/server.cpp',
        cpp_args: [casty_warnings, flags],
        link_args: flags,
        dependencies: casty_core_dep,
        override_options: unoptimized,
      )
      test('guest_' + subject, python, args: [files('guest.py'), subject, server], suite: 'install')
    endif
  endforeach
endif

test(
  'wraps',
  python,
  args: [
    files('wraps.py'),
    find_program('meson').full_path(),
    meson.project_source_root(),
    meson.current_build_dir() / 'wraps',
  ],
  suite: 'install',
  timeout: 120,
)
