project(
  'casty',
  'cpp',
  version: '0.4.0',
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

# Found in the system, or through the wrap of the same name in subprojects/.
# Boost: Hana and PFR stand in public headers, Asio in src/ only, all of them without a library.
# cereal: headers too, seen by whoever includes casty/wire.
threads = dependency('threads')
boost_version_min = '1.81'
cereal_version_min = '1.3.2'
boost = dependency('boost', version: '>=' + boost_version_min)
spdlog = dependency('spdlog', version: '>=1.10')
sqlite = dependency('sqlite3', version: '>=3.40')
libpq = dependency('libpq', version: '>=14', required: get_option('postgres'))
# What is to be casty-cluster, and the ledger.
libcrypto = dependency('libcrypto', version: '>=3', required: get_option('cluster'))
libssl = dependency('libssl', version: '>=3', required: get_option('cluster'))
tomlplusplus = dependency('tomlplusplus', version: '>=3.3')
# Headers alone, which only CMake would find: so they are looked for as such.
cereal = cpp.compiles(
  '''#include <cereal/version.hpp>
    #if CEREAL_VERSION < 10302
    #error too old
    #endif''',
  name: 'cereal >= 1.3.2 is there',
) ? declare_dependency() : dependency('cereal')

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
unity = [python, files('tools/unity.py')]
if unity_build
  # g++ takes a source file that a unit includes for a header.
  casty_warnings += cpp.get_supported_arguments('-Wno-subobject-linkage')
endif
# For code off the paths of messages and writes, and for code that mostly waits for others.
optimizes_fully = get_option('optimization') in ['2', '3']
lightly_optimized = optimizes_fully ? ['optimization=1'] : []
barely_optimized = optimizes_fully ? ['optimization=g'] : []
if cpp.get_id() == 'gcc'
  # A unit needs about 1 GB anyway, so g++ need not collect its garbage before that.
  add_project_arguments('--param=ggc-min-heapsize=1048576', language: 'cpp')
endif

public = include_directories('include')
private = include_directories('src')
subdir('include')
subdir('src')

# The loader finds libraries in /usr/local/lib through its cache, which only root can update.
ldconfig = find_program('ldconfig', dirs: ['/sbin', '/usr/sbin'], required: false)
if ldconfig.found()
  meson.add_install_script(
    'sh', '-c', 'test "$(id -u)" -ne 0 || "$0"', ldconfig,
    install_tag: 'runtime',
    skip_if_destdir: true,
  )
endif

# A project that uses casty gets the library and nothing else.
if not meson.is_subproject()
  if get_option('cli').allowed() or get_option('examples').allowed()
    cli11 = dependency('CLI11')
  endif
  if get_option('cli').allowed()
    subdir('tools/casty')
  else
    casty_tool = disabler()  # leaves out the tests that run it
  endif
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
