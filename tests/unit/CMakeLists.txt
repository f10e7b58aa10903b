# One executable and one ctest entry per folder; the files mirror the tree: tests/unit/znode/tree_test.cpp.

add_custom_target(unit-tests)       # scripts/test builds and runs these before anything else

# zabd_unit_test(<name> <sources>... LINK <target under test>)
function(zabd_unit_test name)
    zabd_catch_program(zabd_unit_${name} ${ARGN})
    add_dependencies(unit-tests zabd_unit_${name})
    add_test(NAME unit/${name} COMMAND zabd_unit_${name})
    set_tests_properties(unit/${name} PROPERTIES LABELS unit TIMEOUT 900)
endfunction()

foreach(folder storage znode core server admin net zab client wire recipes session base backup sasl program)
    file(GLOB sources CONFIGURE_DEPENDS ${folder}/*.cpp)
    zabd_unit_test(${folder} ${sources} LINK zabd_${folder})
endforeach()
zabd_unit_test(layering layering_test.cpp)
target_link_libraries(zabd_unit_znode PRIVATE ZLIB::ZLIB)     # the digest's CRC-32 by another library
set_tests_properties(unit/storage unit/zab PROPERTIES COST 100)      # the longest: ctest -j begins with them
