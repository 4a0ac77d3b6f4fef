project(
  'casty',
  'cpp',
  version: '0.8.0',
  license: 'MIT',
  meson_version: '>=1.0.1',
  default_options: [
    'cpp_std=c++20',
    'warning_level=3',
    'b_ndebug=if-release',
    # On a Debian without dpkg-dev, Meson's default is lib64. Debian's loader and pkg-config do not
    # search it.
    'libdir=lib',
  ],
)

cpp = meson.get_compiler('cpp')
pkg = import('pkgconfig')
python = find_program('python3')

# src/cmake reads these versions, too.
versions_min = {
  'gcc': '12',
  'clang': '19',
  'appleclang': '17',
  'boost': '1.81',
  'cereal': '1.3.2',
  'spdlog': '1.10',
  'tomlplusplus': '3.3',
  'sqlite3': '3.40',
  'libpq': '14',
  'openssl': '3',
  'CLI11': '2.1',
}
# The end of each error about a missing compiler or dependency.
remedy = '; docs/installing.md shows how to get it, also without root'

# Apple numbers its clang in its own way.
compiler = cpp.get_define('__apple_build_version__') != '' ? 'appleclang' : cpp.get_id()
if cpp.version().version_compare('<' + versions_min.get(compiler, '0'))
  error(
    'casty needs g++ @0@ or later, or clang @1@ or later, but the compiler is @2@ @3@'.format(
      versions_min['gcc'], versions_min['clang'], compiler, cpp.version(),
    ) + remedy,
  )
endif

# Each dependency comes from the system, or else from the wrap of the same name in subprojects/.
# Boost and cereal are only headers, and casty's public headers include them.
needed = {'spdlog': 'spdlog', 'sqlite3': 'SQLite', 'tomlplusplus': 'toml++'}
# Meson does not find cereal without CMake, and Meson 1.12 does not find a Boost that has only headers.
# So the compiler is asked for them, too.
foreach name, headers : {
  'boost': {'title': 'Boost', 'check': 'BOOST_VERSION >= 108100'},
  'cereal': {'title': 'cereal', 'check': 'CEREAL_VERSION >= 10302'},
}
  version = '>=' + versions_min[name]
  if (
    get_option('wrap_mode') == 'forcefallback' or name in get_option('force_fallback_for')
    or (name == 'boost' and dependency(name, version: version, required: false, allow_fallback: false).found())
    or not cpp.compiles(
      '#include <@0@/version.hpp>\nstatic_assert(@1@, "");'.format(name, headers['check']),
      name: 'the headers of @0@ @1@'.format(headers['title'], version),
    )
  )
    needed += {name: headers['title']}
  endif
endforeach
# A project that uses casty gets the libraries, and nothing else.
if not meson.is_subproject() and (get_option('cli').allowed() or get_option('examples').allowed())
  needed += {'CLI11': 'CLI11'}
endif
found = {}
foreach name, title : needed
  each = dependency(
    name,
    version: '>=' + versions_min[name],
    # Otherwise toml++ builds a shared library, which nothing installs.
    default_options: name == 'tomlplusplus' ? ['compile_library=false'] : [],
    required: false,
    allow_fallback: true,
  )
  if not each.found()
    error('casty needs @0@ @1@ or later, and has neither found nor downloaded it'.format(
      title, versions_min[name]) + remedy)
  endif
  found += {name: each}
endforeach
threads = dependency('threads')
boost = found.get('boost', declare_dependency())
cereal = found.get('cereal', declare_dependency())
spdlog = found['spdlog']
sqlite = found['sqlite3']
tomlplusplus = found['tomlplusplus']
is_linux = host_machine.system() == 'linux'
uses_libcxx = cpp.get_define('_LIBCPP_VERSION', prefix: '#include <version>') != ''
# Distributions of Linux compile these two with libstdc++. Their headers also work alone.
if is_linux and uses_libcxx
  if spdlog.type_name() == 'pkgconfig'
    has_own_fmt = cpp.has_header('spdlog/fmt/bundled/format.h', dependencies: spdlog)
    spdlog = declare_dependency(
      compile_args: [
        '-I' + spdlog.get_variable('includedir'),
        has_own_fmt ? [] : ['-DSPDLOG_FMT_EXTERNAL', '-DFMT_HEADER_ONLY'],
      ],
    )
  endif
  if tomlplusplus.type_name() == 'pkgconfig'
    tomlplusplus = declare_dependency(compile_args: '-I' + tomlplusplus.get_variable('includedir'))
  endif
endif
cli11 = found.get('CLI11', [])
public_dependencies = [threads, boost.partial_dependency(compile_args: true, includes: true), cereal]

# Without these, casty leaves a part out, unless an option demands that part.
foreach name, use : {
  'libpq': {'title': 'libpq', 'version': versions_min['libpq'], 'option': 'postgres'},
  'libcrypto': {'title': 'OpenSSL', 'version': versions_min['openssl'], 'option': 'cluster'},
  'libssl': {'title': 'OpenSSL', 'version': versions_min['openssl'], 'option': 'cluster'},
}
  wanted = get_option(use['option'])
  each = dependency(name, version: '>=' + use['version'], required: wanted.disabled() ? wanted : false)
  if wanted.enabled() and not each.found()
    error('casty needs @0@ @1@ or later for -D@2@=enabled, and has not found it'.format(
      use['title'], use['version'], use['option']) + remedy)
  endif
  set_variable(name, each)
endforeach
has_cluster = libcrypto.found() and libssl.found()

shared = get_option('default_library') == 'shared'
# A program contains its static subprojects, so it needs none of their files.
is_contained = meson.is_subproject() and get_option('default_library') == 'static'
installs = get_option('install').disable_auto_if(is_contained).allowed()
# A shared subproject builds and installs only the libraries that the project links.
installs_linked = meson.is_subproject() and shared and get_option('install').auto()
installs_all = installs and not installs_linked

# On casty's own targets only: whoever builds casty as a subproject keeps his own taste.
casty_warnings = cpp.get_supported_arguments(
  # A variable may have the name of its type. With -Wshadow, only g++ warns of it.
  cpp.get_id() == 'gcc' ? '-Wshadow=local' : '-Wshadow',
  '-Wconversion',
  '-Wno-sign-conversion',  # part of -Wconversion for clang, not for g++: both say the same
  '-Wnon-virtual-dtor',
  '-Wold-style-cast',
)

# See docs/decisions/0058-build-and-test-tiers.md.
unity_build = get_option('unity_build')
edited_apart = get_option('edited_apart')
unity = [python, files('tools/unity.py'), edited_apart ? '--edited-apart' : []]
if unity_build
  # g++ takes a source file that a unit includes for a header.
  casty_warnings += cpp.get_supported_arguments('-Wno-subobject-linkage')
endif
# For code off the paths of messages and writes, and for code that mostly waits for others.
optimizes_fully = get_option('optimization') in ['2', '3']
lightly_optimized = optimizes_fully ? ['optimization=1'] : []
barely_optimized = optimizes_fully ? ['optimization=g'] : []
# Tests examine the optimized library. Optimizing them, too, only saves time in long simulations.
is_optimized = get_option('optimization') not in ['0', 'plain']
unoptimized = ['optimization=0']
simulation_level = lightly_optimized
if cpp.get_id() == 'gcc'
  # A unit needs about 1 GB anyway, so g++ need not collect its garbage before that.
  add_project_arguments('--param=ggc-min-heapsize=1048576', language: 'cpp')
endif

if get_option('os') == 'posix'
  add_project_arguments('-DCASTY_OS_POSIX', language: 'cpp')
endif

public = include_directories('include')
private = include_directories('src')
precompiled = {'unoptimized': [], 'cluster': []}
if cpp.get_id() == 'gcc' and get_option('b_pch') and not meson.is_subproject()
  subdir('tests/precompiled')
endif
subdir('include')
subdir('src')

# The loader finds libraries in /usr/local/lib through its cache, which only root can update.
ldconfig = find_program('ldconfig', dirs: ['/sbin', '/usr/sbin'], required: false)
if installs and ldconfig.found()
  meson.add_install_script(
    'sh', '-c', 'test "$(id -u)" -ne 0 || "$0"', ldconfig,
    install_tag: 'runtime',
    skip_if_destdir: true,
  )
endif

if not meson.is_subproject()
  if get_option('cli').allowed()
    subdir('tools/casty')
  else
    casty_tool = disabler()  # leaves out the tests that run it
  endif
  # `meson install` would build the tests and examples first. tools/install builds only this target.
  alias_target('installable', installed_targets)
  if get_option('examples').allowed()
    subdir('examples')
  endif
  if get_option('tests').allowed()
    subdir('tests')
  endif
  if get_option('bench').allowed()
    subdir('bench')
  endif
  subdir('docs')
endif
