# Tests and examples share a precompiled header: see decision 58. Meson would precompile it again for
# each target. So one target does that for each level of optimization, and the others search its folder.

is_optimized = get_option('optimization') not in ['0', 'plain']
# Tests examine the optimized library. Optimizing them, too, only saves time in long simulations.
unoptimized = ['optimization=0']
simulation_level = is_optimized ? ['optimization=1'] : []

# A target takes the dependency of its level. A static library also needs `pic: false`.
precompiled = {'unoptimized': [], 'simulation': []}
if cpp.get_id() == 'gcc' and get_option('tests').allowed() and get_option('b_pch')
  foreach name, level : {'unoptimized': unoptimized, 'simulation': simulation_level}
    owner = static_library(
      name,
      'libraries.cpp',
      cpp_pch: 'header/libraries.hh',
      dependencies: public_dependencies,
      override_options: level,
      pic: false,
      build_by_default: false,
    )
    precompiled += {
      name: declare_dependency(
        # g++ takes the precompiled form from the first folder. If it does not fit, g++ warns, and
        # takes the text from the second.
        compile_args: [
          '-iquote', 'tests/precompiled/lib@0@.a.p'.format(name),
          '-include', 'libraries.hh',
          '-fpch-deps',
        ],
        include_directories: 'header',
        # Ninja builds generated headers before the sources of a target.
        sources: custom_target(output: name + '.h', command: ['touch', '@OUTPUT@'], depends: owner),
      ),
    }
  endforeach
endif
