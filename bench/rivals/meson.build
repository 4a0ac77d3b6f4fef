# The same benchmarks for other libraries. Each program is built if its library is found: CAF and
# SObjectizer under -Drivals=PREFIX or in the system, Erlang in the system.
rival_cmake = []
rival_libraries = []
foreach prefix : get_option('rivals')
  rival_cmake += '-DCMAKE_PREFIX_PATH=' + prefix
  rival_libraries += prefix / 'lib'
endforeach

rivals = {}
caf = dependency(
  'CAF',
  version: '>=1.0',
  method: 'cmake',
  components: ['core', 'io'],
  modules: ['CAF::core', 'CAF::io'],
  cmake_args: rival_cmake,
  include_type: 'system',
  required: false,
)
if caf.found()
  rivals += {
    'caf': [
      caf,
      files(
        'caf/far.cpp',
        'caf/lives.cpp',
        'caf/main.cpp',
        'caf/path.cpp',
        'caf/programs.cpp',
      ),
    ],
  }
elif cpp.compiles('#include <caf/config.hpp>')
  message('the CAF of the system is older than 1.0: not measured')
endif

sobjectizer = dependency(
  'sobjectizer',
  method: 'cmake',
  modules: 'sobjectizer::StaticLib',
  cmake_args: rival_cmake,
  include_type: 'system',
  required: false,
)
if sobjectizer.found()
  rivals += {
    'sobjectizer': [
      sobjectizer,
      files(
        'sobjectizer/lives.cpp',
        'sobjectizer/main.cpp',
        'sobjectizer/path.cpp',
        'sobjectizer/programs.cpp',
      ),
    ],
  }
endif

rival_programs = []
foreach rival, parts : rivals
  program = executable(
    'rival_' + rival,
    parts[1],
    include_directories: include_directories('..'),
    dependencies: [parts[0], threads],
    build_rpath: ':'.join(rival_libraries),
  )
  rival_programs += program
  foreach workers : ['1', '2']
    test(
      'rival ' + rival + ' ' + workers,
      program,
      args: ['--tiny', '--workers', workers],
      suite: 'bench',
      timeout: 120,
    )
  endforeach
endforeach

erlc = find_program('erlc', required: false)
erl = find_program('erl', required: false)
if erlc.found() and erl.found()
  beam = custom_target(
    'rival_erlang',
    input: ['erlang/remote.erl', 'erlang/rivals.erl'],
    output: ['remote.beam', 'rivals.beam'],
    command: [erlc, '-o', '@OUTDIR@', '@INPUT@'],
    build_by_default: true,
  )
  rival_programs += beam
  foreach workers : ['1', '2']
    test(
      'rival erlang ' + workers,
      erl,
      args: [
        '+S', workers + ':' + workers,
        '+P', '2000000',
        '-noshell',
        '-epmd_module', 'remote',
        '-pa', meson.current_build_dir(),
        '-s', 'rivals', 'main', 'tiny', 'all',
      ],
      depends: beam,
      suite: 'bench',
      timeout: 120,
    )
  endforeach
endif
