# One program per folder; the files mirror the tree: tests/unit/znode/tree_test.cpp.

add_custom_target(unit-tests)       # scripts/test builds and runs these before anything else

# zabd_unit_test(<name> <program> <its arguments>...)
function(zabd_unit_test name program)
    add_dependencies(unit-tests ${program})
    add_test(NAME unit/${name} COMMAND ${program} ${ARGN})
    set_tests_properties(unit/${name} PROPERTIES LABELS unit TIMEOUT 900 ENVIRONMENT "${zabd_sanitizer_environment}")
endfunction()

# A program takes the files below its folder that no earlier one has taken.
file(GLOB_RECURSE left RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS *.cpp)
foreach(folder storage/backup storage znode core admin programs config server net zab client wire recipes session base ops)
    set(sources ${left})
    list(FILTER sources INCLUDE REGEX ^${folder}/)
    list(REMOVE_ITEM left ${sources})
    cmake_path(GET folder FILENAME name)
    zabd_catch_program(zabd_unit_${name} ${sources} LINK zabd_${name})
    zabd_link_first(zabd_unit_${name} ${name})
    if(NOT name MATCHES "^(storage|zab)$")
        zabd_unit_test(${name} zabd_unit_${name})
    endif()
endforeach()
target_link_libraries(zabd_unit_net PRIVATE zabd_http)
target_link_libraries(zabd_unit_znode PRIVATE ZLIB::ZLIB)     # the digest's CRC-32 by another library

zabd_catch_program(zabd_unit_layering layering_test.cpp)
zabd_unit_test(layering zabd_unit_layering)

# [.] are the measurements. A [sweep] repeats with many cases what other tests do with a few, and has its own stage.
zabd_unit_test(zab zabd_unit_zab "~[.]~[sweep]")
# These take as long as all others together, so they run in two halves.
zabd_unit_test(storage-checkpoint zabd_unit_storage "[checkpoint],[snapshot]")
zabd_unit_test(storage zabd_unit_storage "~[checkpoint]~[snapshot]~[.]~[sweep]")
set_tests_properties(unit/storage unit/storage-checkpoint PROPERTIES COST 100)     # ctest begins with these

if(NOT ZABD_SANITIZE)       # they replace the same functions of the C library
    zabd_catch_program(zabd_unit_disk_errors disk_errors/failing_calls.cpp disk_errors/sweep_test.cpp LINK zabd_server)
    set_target_properties(zabd_unit_disk_errors PROPERTIES ENABLE_EXPORTS ON)
    set_source_files_properties(disk_errors/failing_calls.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
    zabd_unit_test(disk-errors zabd_unit_disk_errors)
    set_tests_properties(unit/disk-errors PROPERTIES LABELS unit-full)
endif()

if(NOT zabd_sanitizes_briefly AND NOT ZABD_SANITIZE STREQUAL thread)
    foreach(folder storage zab)
        zabd_unit_test(${folder}-sweeps zabd_unit_${folder} [sweep])
        set_tests_properties(unit/${folder}-sweeps PROPERTIES LABELS unit-full)
    endforeach()
    zabd_unit_test(zab-long zabd_unit_zab [long])
    set_tests_properties(unit/zab-long PROPERTIES LABELS unit-long TIMEOUT 3600)
endif()
