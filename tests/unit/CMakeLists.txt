# One program per folder; the files mirror the tree: tests/unit/znode/tree_test.cpp.

add_custom_target(unit-tests)       # scripts/test builds and runs these before anything else

# zabd_unit_test(<name> <program> <its arguments>...)
function(zabd_unit_test name program)
    add_dependencies(unit-tests ${program})
    add_test(NAME unit/${name} COMMAND ${program} ${ARGN})
    set_tests_properties(unit/${name} PROPERTIES LABELS unit TIMEOUT 900 ENVIRONMENT "${zabd_sanitizer_environment}")
endfunction()

foreach(folder storage znode core server admin net zab client wire recipes session base backup ops sasl program)
    file(GLOB sources CONFIGURE_DEPENDS ${folder}/*.cpp)
    zabd_catch_program(zabd_unit_${folder} ${sources} LINK zabd_${folder})
    zabd_link_first(zabd_unit_${folder} ${folder})
    if(NOT folder MATCHES "^(storage|zab)$")
        zabd_unit_test(${folder} zabd_unit_${folder})
    endif()
endforeach()
target_link_libraries(zabd_unit_znode PRIVATE ZLIB::ZLIB)     # the digest's CRC-32 by another library

zabd_catch_program(zabd_unit_layering layering_test.cpp)
zabd_unit_test(layering zabd_unit_layering)

zabd_catch_program(zabd_unit_zabctl zabctl/stop_schedule_test.cpp LINK zabd_base)      # needs only a header of zabctl
zabd_unit_test(zabctl zabd_unit_zabctl)

# [.] are the measurements. A [sweep] repeats with many cases what other tests do with a few, and is left to --full.
zabd_unit_test(zab zabd_unit_zab "~[.]~[sweep]")
# These take as long as all others together, so they run in two halves.
zabd_unit_test(storage-checkpoint zabd_unit_storage "[checkpoint],[snapshot]")
zabd_unit_test(storage zabd_unit_storage "~[checkpoint]~[snapshot]~[.]~[sweep]")
set_tests_properties(unit/storage unit/storage-checkpoint PROPERTIES COST 100)     # ctest begins with these

if(NOT zabd_sanitizes_briefly AND NOT ZABD_SANITIZE STREQUAL thread)
    foreach(folder storage zab)
        zabd_unit_test(${folder}-sweeps zabd_unit_${folder} [sweep])
        set_tests_properties(unit/${folder}-sweeps PROPERTIES LABELS unit-full)
    endforeach()
endif()
