# What ctest runs. Each entry has a label, by which a stage of scripts/test selects it (runner/stages.py). The fuzz targets
# are in the preset asan, and alone in the preset fuzz.

if(ZABD_FUZZ)
    add_subdirectory(fuzz)
    return()
endif()

find_program(ZABD_MOLD mold)        # a faster linker, for dozens of programs
if(ZABD_MOLD)
    add_link_options(-fuse-ld=mold)
endif()

# --- Catch2, in version 2 or 3 (catch.hpp) ------------------------------------------------------------------------------

find_package(Catch2 REQUIRED)
add_library(zabd_catch INTERFACE)
target_link_libraries(zabd_catch INTERFACE zabd_options Catch2::Catch2 nlohmann_json::nlohmann_json)
target_compile_definitions(zabd_catch INTERFACE ZABD_CATCH_VERSION=${Catch2_VERSION_MAJOR}
    CATCH_CONFIG_FAST_COMPILE)      # an exception in an assertion fails the whole test case

add_library(zabd_catch_main OBJECT catch_main.cpp source_root.cpp)
set_source_files_properties(source_root.cpp PROPERTIES COMPILE_DEFINITIONS ZABD_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
target_link_libraries(zabd_catch_main PUBLIC zabd_catch)
# Catch2's own code, none of ours: what matters is that it compiles soon.
set_source_files_properties(catch_main.cpp PROPERTIES COMPILE_OPTIONS "-O0;-g0;-fno-sanitize=all")

# Tests take much longer to compile than to run. Catch2 reports their lines itself, but a sanitizer needs debug information.
if(NOT ZABD_OPTIMIZE_TESTS)
    set(unoptimized -O0 $<$<CONFIG:Release>:-g0> $<$<CXX_COMPILER_ID:GNU>:-ffold-simple-inlines>)
endif()
zabd_precompile(zabd_test_headers HEADERS ${zabd_common_headers} [["tests/catch.hpp"]]
    LINK ${zabd_common_libraries} zabd_catch OPTIONS ${unoptimized})

# zabd_catch_program(<target> <sources>... LINK <targets under test>...)
function(zabd_catch_program target)
    cmake_parse_arguments(PARSE_ARGV 1 ARG "" "" "LINK")
    add_executable(${target} ${ARG_UNPARSED_ARGUMENTS})
    target_link_libraries(${target} PRIVATE zabd_catch_main ${ARG_LINK})
    zabd_group_files(${target})
    zabd_use_headers(${target} zabd_test_headers)
endfunction()

# The thread sanitizer does not see the jump out of the handler that guards LMDB, and takes all later calls for the handler's.
set(zabd_sanitizer_environment
    "TSAN_OPTIONS=suppressions='${CMAKE_CURRENT_SOURCE_DIR}/tsan.suppressions':report_signal_unsafe=0")

# --- pytest -------------------------------------------------------------------------------------------------------------

set(zabd_pytest /usr/bin/python3 -m pytest -q)      # Debian's Python, which has kazoo
set(zabd_pytest_environment ZABD_BINARY=$<TARGET_FILE:zabd> ZABCTL_BINARY=$<TARGET_FILE:zabctl>
    ZABD_CLIENT_TESTS=$<TARGET_FILE:zabd-client-tests> ZABD_CLIENT_SOAK=$<TARGET_FILE:zabd-client-soak>
    ZABD_RECIPES_TESTS=$<TARGET_FILE:zabd-recipes-tests> ZABD_RECIPES_CONTENDER=$<TARGET_FILE:zabd-recipes-contender>
    ZABD_BUILD_DIRECTORY=${PROJECT_BINARY_DIR} PYTHONPYCACHEPREFIX=${PROJECT_BINARY_DIR}/pycache
    PYTHONDONTWRITEBYTECODE=)       # many containers set it, and each start would then compile pytest and its libraries

# --- The tests ----------------------------------------------------------------------------------------------------------

add_subdirectory(unit)
add_subdirectory(sim)
add_subdirectory(client)
add_subdirectory(recipes)
add_subdirectory(e2e)
if(zabd_branch_counters)
    add_subdirectory(fuzz)
endif()
if(NOT ZABD_SANITIZE)
    add_subdirectory(bench EXCLUDE_FROM_ALL)
    add_subdirectory(install)
endif()
