# `meson compile -C build docs`: the reference of the public headers, as HTML in build/docs/html.
doxygen = find_program('doxygen', required: false)
if doxygen.found()
  doxyfile = configure_file(
    input: 'Doxyfile.in',
    output: 'Doxyfile',
    configuration: {
      'VERSION': meson.project_version(),
      'ROOT': meson.project_source_root(),
      'OUTPUT': meson.current_build_dir(),
    },
  )
  run_target('docs', command: [doxygen, doxyfile])
endif
