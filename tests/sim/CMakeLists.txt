# The simulator: production core and storage in a simulated world. docs/testing.md tells how to use it.

file(GLOB sources CONFIGURE_DEPENDS *.cpp checkers/*.cpp java_peer/*.cpp)
list(FILTER sources EXCLUDE REGEX "(main|_test)\\.cpp$")
add_library(zabd_sim STATIC ${sources})
target_link_libraries(zabd_sim PUBLIC zabd_server)
zabd_group_files(zabd_sim)

file(GLOB sources CONFIGURE_DEPENDS degraded/*.cpp mishandled/*.cpp)
add_library(zabd_sim_worlds STATIC ${sources})
target_link_libraries(zabd_sim_worlds PUBLIC zabd_sim)
zabd_group_files(zabd_sim_worlds)

set(simulated core znode zab wire storage sim sim_worlds)
add_executable(zabd-sim main.cpp)
target_link_libraries(zabd-sim PRIVATE zabd_sim_worlds)
zabd_use_headers(zabd-sim zabd_cold)
zabd_link_first(zabd-sim ${simulated})

file(GLOB tests CONFIGURE_DEPENDS *_test.cpp)
zabd_catch_program(zabd_sim_tests ${tests} LINK zabd_sim_worlds)
zabd_link_first(zabd_sim_tests ${simulated})
string(COMPARE NOTEQUAL "${ZABD_SANITIZE}" "" slow)
target_compile_definitions(zabd_sim_tests PRIVATE ZABD_SIM_SLOW=${slow})

# zabd_sim_test(<name> <label> <command>...)
function(zabd_sim_test name label)
    add_test(NAME sim/${name} COMMAND ${ARGN})
    set_tests_properties(sim/${name} PROPERTIES LABELS ${label} TIMEOUT 1500)
endfunction()

if(zabd_sanitizes_briefly)      # scripts/test --long sim builds it, to compare its histories with the release build's
    set_target_properties(zabd_sim zabd_sim_worlds zabd-sim zabd_sim_tests PROPERTIES EXCLUDE_FROM_ALL ON)
    return()
endif()

zabd_sim_test(disk sim zabd_sim_tests [disk])
if(ZABD_SANITIZE)       # scripts/test runs the usual seeds itself, to compare their histories with the release build's
    zabd_sim_test(reconfig sim zabd-sim --reconfigure --seeds 20 --report)
    zabd_sim_test(crowded sim zabd-sim --crowded --seeds 6 --report)
    zabd_sim_test(aged sim zabd-sim --aged --from 2 --seeds 3 --report)
    zabd_sim_test(mishandled sim zabd-sim --mishandled --seeds 30 --report)
    zabd_sim_test(crash sim zabd_sim_tests [crash])
    zabd_sim_test(backup sim zabd_sim_tests [backup])
    return()
endif()

add_subdirectory(scenario)

# Always the same seeds, of which three in four are ensembles.
zabd_sim_test(seeds sim zabd-sim --seeds 40 --report)
zabd_sim_test(seeds-full sim-full zabd-sim --from 41 --seeds 100 --report)
zabd_sim_test(reconfig sim zabd-sim --reconfigure --seeds 30 --report)
zabd_sim_test(reconfig-full sim-full zabd-sim --reconfigure --from 31 --seeds 70 --report)
zabd_sim_test(crowded sim zabd-sim --crowded --from 81 --seeds 15 --report)
zabd_sim_test(crowded-full sim-full zabd-sim --crowded --from 96 --seeds 45 --report)
zabd_sim_test(aged sim zabd-sim --aged --from 2 --seeds 5 --report)
zabd_sim_test(aged-long sim-long zabd-sim --aged --from 7 --seeds 400 --report)
zabd_sim_test(mishandled sim zabd-sim --mishandled --seeds 100 --report)
zabd_sim_test(mishandled-full sim-full zabd-sim --mishandled --from 101 --seeds 300 --report)
zabd_sim_test(mishandled-long sim-long zabd-sim --mishandled --from 401 --seeds 5000 --report)
zabd_sim_test(degraded sim zabd_sim_tests [degraded])
zabd_sim_test(crowded-reconfig-long sim-long zabd-sim --crowded --reconfigure --seeds 300 --report)
zabd_sim_test(crowded-long sim-long zabd-sim --crowded --from 141 --seeds 1500 --report)
zabd_sim_test(seeds-long sim-long zabd-sim --from 141 --seeds 860 --report --floors)
zabd_sim_test(reconfig-long sim-long zabd-sim --reconfigure --from 101 --seeds 1900 --report)
zabd_sim_test(restore sim-full zabd-sim --restore --seeds 18 --report)
zabd_sim_test(restore-long sim-long zabd-sim --restore --from 19 --seeds 400 --report)
foreach(tag crash backup planted)
    zabd_sim_test(${tag} sim-full zabd_sim_tests [${tag}])
endforeach()
zabd_sim_test(planted-ensemble sim-long zabd_sim_tests [planted-ensemble])

# Seeds that nobody has run.
set(ZABD_SIM_MINUTES 20 CACHE STRING "How long the simulator's long mode runs")
zabd_sim_test(fresh sim-long ${CMAKE_CURRENT_SOURCE_DIR}/fresh $<TARGET_FILE:zabd-sim> 1)
zabd_sim_test(long sim-long zabd-sim --fresh --minutes ${ZABD_SIM_MINUTES} --report --floors)
set_tests_properties(sim/fresh PROPERTIES PROCESSORS ${processors})
set_tests_properties(sim/long PROPERTIES TIMEOUT 86400)
