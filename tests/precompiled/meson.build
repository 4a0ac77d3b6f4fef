# Many targets share two precompiled headers: see decision 58. Meson would precompile a header again
# for each target. So one target does that, and the others search its folder.

# A target takes the dependency of its level of optimization.
#   unoptimized  the headers of other libraries. A static library also needs `pic: false`.
#   cluster      also casty's headers, for targets that are `lightly_optimized`
precompiled_headers = {}
if get_option('tests').allowed()
  precompiled_headers += {'unoptimized': {'file': 'libraries.hh', 'level': unoptimized, 'pic': false}}
endif
if has_cluster
  precompiled_headers += {
    'cluster': {
      'file': 'cluster.hh',
      'level': lightly_optimized,
      # g++ refuses a header that was precompiled with another setting of -fPIC, which the shared
      # library needs.
      'pic': true,
    },
  }
endif

foreach name, header : precompiled_headers
  owner = static_library(
    name + '_header',
    'libraries.cpp',
    cpp_pch: 'header' / header['file'],
    cpp_args: header['pic'] ? '-fno-semantic-interposition' : [],
    include_directories: [public, private],
    dependencies: public_dependencies,
    override_options: header['level'],
    pic: header['pic'],
    build_by_default: false,
  )
  precompiled += {
    name: declare_dependency(
      # g++ takes the precompiled form from the first folder. If it does not fit, g++ warns, and
      # takes the text from the second.
      compile_args: [
        '-iquote', 'tests/precompiled/lib@0@_header.a.p'.format(name),
        '-include', header['file'],
        '-fpch-deps',
        header['pic'] ? ['-fPIC', '-fno-semantic-interposition'] : [],
      ],
      include_directories: 'header',
      # Ninja builds generated headers before the sources of a target.
      sources: custom_target(output: name + '.h', command: ['touch', '@OUTPUT@'], depends: owner),
    ),
  }
endforeach
