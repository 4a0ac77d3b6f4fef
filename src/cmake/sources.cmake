# Reads src/sources.txt, and writes the units and headers that casty's targets compile.

set(casty_sources "${casty_root}/src")

# Reads a file of src/ into a variable. A change of the file configures the project again.
macro(casty_read file result)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${casty_sources}/${file}")
  file(READ "${casty_sources}/${file}" ${result})
endmacro()

foreach(script IN ITEMS persistence/postgres/journal consensus/postgres/cluster)
  casty_read(${script}.sql SQL)
  get_filename_component(name ${script} NAME)
  configure_file("${casty_sources}/${script}_sql.hpp.in" ${name}_sql.hpp @ONLY)
endforeach()

file(STRINGS "${casty_sources}/observe/page/page_files.hpp.in" lines REGEX "@[a-z]+_[a-z]+@")
string(REGEX MATCHALL "@[a-z]+_[a-z]+@" names "${lines}")
list(TRANSFORM names REPLACE @ "")
foreach(name IN LISTS names)
  string(REPLACE _ . file ${name})
  casty_read(observe/page/${file} ${name})
endforeach()
configure_file("${casty_sources}/observe/page/page_files.hpp.in" page_files.hpp @ONLY)

casty_read(sources.txt text)
string(REGEX REPLACE "#[^\n]*" "" text "${text}")
string(REGEX MATCHALL "[^\r\n]+" lines "${text}")
foreach(line IN LISTS lines)
  separate_arguments(words UNIX_COMMAND "${line}")
  list(POP_FRONT words first)
  if(first STREQUAL "unit")
    list(POP_FRONT words unit part level)
    list(APPEND casty_units_of_${part} ${unit})
    set(casty_level_of_${unit} ${level})
  elseif(casty_libpq OR NOT words STREQUAL "postgres")
    list(APPEND casty_files_of_${unit} ${first})
  endif()
endforeach()

# In such large units, g++ would use up its default budget before it has inlined the path of an ask.
set(casty_flags_full "$<$<CXX_COMPILER_ID:GNU>:--param=inline-unit-growth=100>")
set(casty_flags_light "$<$<CONFIG:Release,RelWithDebInfo>:-O1>")
set(casty_flags_least "$<$<CONFIG:Release,RelWithDebInfo>:-Og>")
set(casty_flags_none -O0)

# Adds the sources of `part`, which is a TARGET of sources.txt.
function(casty_add_sources target part)
  foreach(unit IN LISTS casty_units_of_${part})
    set(files ${casty_files_of_${unit}})
    if(CASTY_UNITY_BUILD)
      list(TRANSFORM files REPLACE ".+" "#include \"\\0\"\n")
      list(JOIN files "" text)
      file(CONFIGURE OUTPUT ${unit}.cc CONTENT "${text}" @ONLY)
      set(files "${CMAKE_CURRENT_BINARY_DIR}/${unit}.cc")
    else()
      list(TRANSFORM files PREPEND "${casty_sources}/")
    endif()
    target_sources(${target} PRIVATE ${files})
    # Without units, the program shares some files with a library. These keep the library's flags.
    if(part STREQUAL "cli")
      target_compile_options(${target} PRIVATE ${casty_flags_${casty_level_of_${unit}}})
    else()
      set_source_files_properties(${files} PROPERTIES
        COMPILE_OPTIONS "${casty_flags_${casty_level_of_${unit}}}")
    endif()
  endforeach()
endfunction()
