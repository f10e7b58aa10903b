# The benchmark's programs (docs/performance.md). scripts/bench runs them; ctest only sees that they work.

add_library(zabd_bench_support STATIC
    connections.cpp driver.cpp histogram.cpp measurement.cpp report.cpp server_probe.cpp session.cpp socket.cpp
    workload.cpp)
target_link_libraries(zabd_bench_support PUBLIC zabd_wire nlohmann_json::nlohmann_json CLI11::CLI11 OpenSSL::SSL)
zabd_group_files(zabd_bench_support)

function(zabd_bench_program target source)
    add_executable(${target} ${source})
    target_link_libraries(${target} PRIVATE zabd_bench_support)
endfunction()

zabd_bench_program(zabd-bench main.cpp)
zabd_bench_program(zabd-bench-echo echo.cpp)
zabd_bench_program(zabd-bench-disk disk.cpp)
zabd_bench_program(zabd-bench-follow follow.cpp)

# The usual stage counts with these two what the recipes cost.
foreach(driver simple asio)
    add_executable(zabd-bench-recipes-${driver} recipe_drivers/${driver}.cpp)
    target_link_libraries(zabd-bench-recipes-${driver} PRIVATE zabd_simple)
    zabd_optimize(zabd-bench-recipes-${driver} COLD)
    set_target_properties(zabd-bench-recipes-${driver} PROPERTIES EXCLUDE_FROM_ALL OFF)
    add_dependencies(e2e-tests zabd-bench-recipes-${driver})
endforeach()
add_test(NAME e2e/recipe_costs COMMAND ${zabd_pytest} -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_recipe_costs.py
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(e2e/recipe_costs PROPERTIES LABELS e2e TIMEOUT 900 ENVIRONMENT
    "${zabd_pytest_environment};PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/e2e")

add_executable(zabd-bench-instructions instructions.cpp)
find_library(JEMALLOC_LIBRARY jemalloc REQUIRED)
target_link_libraries(zabd-bench-instructions PRIVATE zabd_core ${JEMALLOC_LIBRARY})
zabd_link_first(zabd-bench-instructions core znode zab wire session base)
if(zabd_is_reference_build)
    add_test(NAME instructions COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/instructions.py
        --program $<TARGET_FILE:zabd-bench-instructions>)
else()
    add_test(NAME instructions COMMAND echo "1 skipped in 0s: the budgets are for the build that cmake/warnings.cmake names")
endif()
set_tests_properties(instructions PROPERTIES LABELS instructions TIMEOUT 900)

add_test(NAME e2e/bench COMMAND ${zabd_pytest} -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/test_bench.py
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(e2e/bench PROPERTIES LABELS zookeeper TIMEOUT 900 ENVIRONMENT
    "${zabd_pytest_environment};ZABD_BUILD=${PROJECT_BINARY_DIR};PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/e2e")

find_library(ZOOKEEPER_LIBRARY zookeeper_mt)      # what zabd-bench-client is held against; scripts/setup full
if(ZOOKEEPER_LIBRARY)
    add_executable(zabd-bench-client client_library.cpp)
    target_compile_definitions(zabd-bench-client PRIVATE THREADED)
    target_link_libraries(zabd-bench-client PRIVATE
        zabd_client CLI11::CLI11 nlohmann_json::nlohmann_json ${ZOOKEEPER_LIBRARY})
    add_executable(zabd-bench-recipes-apache recipe_drivers/apache.cpp)
    target_compile_definitions(zabd-bench-recipes-apache PRIVATE THREADED)
    target_link_libraries(zabd-bench-recipes-apache PRIVATE zabd_options ${ZOOKEEPER_LIBRARY})
endif()
