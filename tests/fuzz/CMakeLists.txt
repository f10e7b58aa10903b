# tests/fuzz/<name>_fuzz.cpp is a libFuzzer target, tests/fuzz/corpus/<name>/ its stored inputs. scripts/fuzz runs them.

set(ZABD_FUZZ_SECONDS 3 CACHE STRING "How long each target runs in ctest")

zabd_precompile(zabd_fuzz_headers OPTIONS ${zabd_branch_counters})

file(GLOB sources CONFIGURE_DEPENDS *_fuzz.cpp)
foreach(source ${sources})
    cmake_path(GET source STEM target)
    string(REPLACE "_fuzz" "" name ${target})
    add_executable(${target} ${source})
    target_link_libraries(${target} PRIVATE zabd_server zabd_http)
    zabd_use_headers(${target} zabd_fuzz_headers)
    target_link_options(${target} PRIVATE -fsanitize=fuzzer)

    set(found ${PROJECT_BINARY_DIR}/found/${name})
    set(failed ${PROJECT_BINARY_DIR}/failed/${name})
    file(MAKE_DIRECTORY ${found} ${failed})
    add_test(NAME fuzz/${name}
        COMMAND ${target} -max_total_time=${ZABD_FUZZ_SECONDS} -timeout=10 -rss_limit_mb=2048 -print_final_stats=1
            -artifact_prefix=${failed}/ ${found} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
    math(EXPR timeout "${ZABD_FUZZ_SECONDS} + 60")
    set_tests_properties(fuzz/${name} PROPERTIES LABELS fuzz TIMEOUT ${timeout})
endforeach()
