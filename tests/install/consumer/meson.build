# A foreign project. Nothing here knows where casty comes from: a wrap, or pkg-config.
project('consumer', 'cpp', meson_version: '>=1.0.1', default_options: ['cpp_std=c++20'])
executable('hello', 'hello.cpp', dependencies: dependency('casty-core', version: '>=0.1'), install: true)
executable('node', 'node.cpp', dependencies: dependency('casty-cluster'), install: true)
executable('data', 'data.cpp', dependencies: dependency('casty-ddata'), install: true)
