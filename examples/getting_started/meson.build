project('museum', 'cpp', default_options: ['cpp_std=c++20'])

# An installed casty, or else a static one from subprojects/casty.wrap.
casty = dependency('casty-core', default_options: ['default_library=static'])
executable('museum', 'main.cpp', dependencies: casty)
test('counter', executable('counter_test', 'counter_test.cpp', dependencies: casty))
