# Round trips of generated structs. The script runs the compiler itself, to read its diagnostics.
# It needs the shared library, because it does not link the dependencies of a static one.
if not shared
  subdir_done()
endif

round_trips = [
  files('round_trips.py'),
  '--compiler', ' '.join(cpp.cmd_array()),
  '--library', core_lib,
]
test('generated sample', python, args: [round_trips, '--count=60', '--reuse=1'], suite: 'wire', timeout: 600)
test(
  'generated oracle',
  python,
  args: files('oracle_test.py'),
  depends: source_path,  # without any target, `meson test` builds all
  suite: 'wire',
)

foreach catalog, arguments : {
  'awkward': ['--count=2000', '--minutes=30'],
  'real': ['--count=116', '--reuse=2'],
  'real_stored': ['--count=116', '--reuse=2'],
}
  test(
    'generated ' + catalog,
    python,
    args: [round_trips, '--catalog', catalog, arguments],
    suite: 'types',
    timeout: 2400,
  )
endforeach
