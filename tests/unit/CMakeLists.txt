# One executable and one ctest entry per folder; the files mirror the tree: tests/unit/znode/tree_test.cpp.

find_package(Catch2 2.13 REQUIRED)

add_library(zabd_unit_main OBJECT main.cpp)
# Catch2's own code, none of ours: what matters is that it compiles soon.
set_source_files_properties(main.cpp PROPERTIES COMPILE_OPTIONS "-O0;-g0;-fno-sanitize=all")
target_link_libraries(zabd_unit_main PUBLIC zabd_options Catch2::Catch2 nlohmann_json::nlohmann_json)
target_compile_definitions(zabd_unit_main PUBLIC ZABD_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

# zabd_unit_test(<name> <sources>... LINK <target under test>)
function(zabd_unit_test name)
    cmake_parse_arguments(PARSE_ARGV 1 ARG "" "LINK" "")
    set(target zabd_unit_${name})
    add_executable(${target} ${ARG_UNPARSED_ARGUMENTS})
    target_link_libraries(${target} PRIVATE zabd_unit_main ${ARG_LINK})
    target_precompile_headers(${target} PRIVATE <catch2/catch.hpp>)
    if(ZABD_SANITIZE)
        target_compile_options(${target} PRIVATE -O0)    # of the tests alone, which take long to compile and not to run
        if(name MATCHES "admin|core|net|server|storage|znode")      # the large ones
            zabd_group_files(${target})
        endif()
    endif()
    add_test(NAME unit/${name} COMMAND ${target})
    set_tests_properties(unit/${name} PROPERTIES LABELS unit TIMEOUT 900)
endfunction()

# Each by itself: what they name in their unnamed namespaces, others of their folder name too.
set_source_files_properties(admin/body_test.cpp admin/node_follower_test.cpp core/failover_test.cpp server/import_test.cpp
    server/keys_monitoring_test.cpp storage/data_dir_test.cpp storage/installer_test.cpp storage/log_scan_test.cpp storage/log_segments_test.cpp
    storage/log_test.cpp storage/log_truncate_test.cpp storage/log_writer_test.cpp storage/pending_images_test.cpp
    znode/overlay_test.cpp znode/prepare_test.cpp znode/watches_test.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

set(tested)
if(ZABD_UNIT_TESTS)
    set(tested base wire znode session zab core storage backup sasl net server client admin program)
    zabd_unit_test(layering layering_test.cpp)
endif()
if(NOT ZABD_SANITIZE)
    list(APPEND tested recipes)
endif()
foreach(folder ${tested})
    file(GLOB sources CONFIGURE_DEPENDS ${folder}/*.cpp)
    zabd_unit_test(${folder} ${sources} LINK zabd_${folder})
endforeach()
if(TARGET zabd_unit_znode)
    target_link_libraries(zabd_unit_znode PRIVATE ZLIB::ZLIB)     # the digest's CRC-32 by another library
    set_tests_properties(unit/storage unit/zab PROPERTIES COST 100)      # the longest: ctest -j begins with them
endif()
