# What ctest runs. Labels: unit, e2e, and e2e-long for what only scripts/test --long runs.
# The fuzz targets (label fuzz) are in the preset asan, and alone in the preset fuzz.

if(ZABD_FUZZ)
    add_subdirectory(fuzz)
    return()
endif()

# Precompiled for tests of the client and the recipes.
set(zabd_coroutine_headers <boost/asio/any_completion_handler.hpp> <boost/asio/any_io_executor.hpp>
    <boost/asio/as_tuple.hpp> <boost/asio/awaitable.hpp> <boost/asio/co_spawn.hpp> <boost/asio/steady_timer.hpp>
    <boost/asio/use_awaitable.hpp> <chrono> <expected> <functional> <map> <memory> <optional> <string> <vector>)

add_subdirectory(unit)
add_subdirectory(sim)
add_subdirectory(client)
if(zabd_branch_counters)
    add_subdirectory(fuzz)
endif()
if(ZABD_SANITIZE)
    return()        # what follows is run on the release build alone
endif()
add_subdirectory(recipes)
add_subdirectory(bench)

# End to end: each file of tests/e2e is one entry, run by Debian's Python (that has kazoo) on the server just built.
add_library(zabd_slow_disk_shim MODULE e2e/slow_disk_shim.cpp)
target_link_libraries(zabd_slow_disk_shim PRIVATE zabd_options ${CMAKE_DL_LIBS})
add_library(zabd_full_disk_shim MODULE e2e/full_disk_shim.cpp)
target_link_libraries(zabd_full_disk_shim PRIVATE zabd_options ${CMAKE_DL_LIBS})
set(environment ZABD_BINARY=$<TARGET_FILE:zabd> ZABD_SLOW_DISK_SHIM=$<TARGET_FILE:zabd_slow_disk_shim>
    ZABD_FULL_DISK_SHIM=$<TARGET_FILE:zabd_full_disk_shim>
    ZABCTL_BINARY=$<TARGET_FILE:zabctl> ZABD_RECIPES_TESTS=$<TARGET_FILE:zabd-recipes-tests>
    ZABD_RECIPES_CONTENDER=$<TARGET_FILE:zabd-recipes-contender> ZABD_BUILD_DIRECTORY=${PROJECT_BINARY_DIR}
    ZABD_CLIENT_TESTS=$<TARGET_FILE:zabd-client-tests> ZABD_CLIENT_SOAK=$<TARGET_FILE:zabd-client-soak>
    PYTHONDONTWRITEBYTECODE=1)
function(zabd_e2e_test name file label timeout)
    add_test(NAME e2e/${name}
        COMMAND /usr/bin/python3 -m pytest -q ${CMAKE_CURRENT_SOURCE_DIR}/e2e/${file} --server zabd ${ARGN}
        WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
    set_tests_properties(e2e/${name} PROPERTIES LABELS ${label} TIMEOUT ${timeout}
        ENVIRONMENT "${environment}")
endfunction()

file(GLOB files RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/e2e CONFIGURE_DEPENDS e2e/test_*.py e2e/*/test_*.py)
foreach(file ${files})
    string(REGEX REPLACE "test_(.*)\\.py$" "\\1" name ${file})
    zabd_e2e_test(${name} ${file} e2e 900)
endforeach()
set_tests_properties(e2e/differential e2e/kill9 PROPERTIES COST 100)      # the longest: ctest -j begins with them
set_tests_properties(e2e/kubernetes_cluster e2e/mixed_heavy PROPERTIES LABELS e2e-long)

zabd_e2e_test(differential-long test_differential.py e2e-long 7200 --operations 400000)
zabd_e2e_test(kill9-long test_kill9.py e2e-long 7200 --rounds 500)
zabd_e2e_test(ensemble_nemesis-long test_ensemble_nemesis.py e2e-long 7200 --rounds 300)
zabd_e2e_test(ensemble_rollover-long test_ensemble_rollover.py e2e-long 7200 --rounds 300)
zabd_e2e_test(mixed_random-long test_mixed_random.py e2e-long 7200 --rounds 100)

# The clients' suites on an ensemble whose leader is killed again and again.
zabd_e2e_test(clients/kazoo-restless clients e2e 600 --server zabd-ensemble --kill-every 4 -k kazoo)
zabd_e2e_test(clients/all-restless clients e2e-long 3600 --server zabd-ensemble)
