# The simulator: production core and storage in a simulated world. docs/testing.md tells how to use it.

file(GLOB sources CONFIGURE_DEPENDS *.cpp checkers/*.cpp java_peer/*.cpp)
list(FILTER sources EXCLUDE REGEX "(main|_test)\\.cpp$")
add_library(zabd_sim STATIC ${sources})
target_link_libraries(zabd_sim PUBLIC zabd_server)
zabd_group_files(zabd_sim)

add_executable(zabd-sim main.cpp)
target_link_libraries(zabd-sim PRIVATE zabd_sim)

# Seeds of the test command: always the same ones.
if(ZABD_SANITIZE)
    set(seeds 10)          # scripts/test compares the histories of 100 with the release build's
    set(slow 1)
    set(tags disk crash backup)
else()
    set(seeds 1000)        # three of four are ensembles
    set(slow 0)
    set(tags disk crash backup planted planted-ensemble)
endif()
set(ZABD_SIM_SEEDS ${seeds} CACHE STRING "How many seeds of the simulator ctest runs")
set(ZABD_SIM_MINUTES 20 CACHE STRING "How long the simulator's long mode runs")

file(GLOB tests CONFIGURE_DEPENDS *_test.cpp)
add_executable(zabd_sim_tests ${tests})
target_link_libraries(zabd_sim_tests PRIVATE zabd_unit_main zabd_sim)
target_precompile_headers(zabd_sim_tests PRIVATE <catch2/catch.hpp>)
target_compile_definitions(zabd_sim_tests PRIVATE ZABD_SIM_SLOW=${slow})

add_test(NAME sim/seeds COMMAND zabd-sim --seeds ${ZABD_SIM_SEEDS} --report --floors)
set_tests_properties(sim/seeds PROPERTIES LABELS sim TIMEOUT 1500)
math(EXPR twice "2 * ${ZABD_SIM_SEEDS}")
add_test(NAME sim/reconfig COMMAND zabd-sim --reconfigure --seeds ${twice} --report)
set_tests_properties(sim/reconfig PROPERTIES LABELS sim TIMEOUT 1500 COST 50)
foreach(tag ${tags})
    add_test(NAME sim/${tag} COMMAND zabd_sim_tests "[${tag}]")
    set_tests_properties(sim/${tag} PROPERTIES LABELS sim TIMEOUT 1500)
endforeach()
set_tests_properties(sim/seeds PROPERTIES COST 50)

if(NOT ZABD_SANITIZE)
    add_test(NAME sim/fresh COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/fresh $<TARGET_FILE:zabd-sim> 1)
    set_tests_properties(sim/fresh PROPERTIES LABELS sim TIMEOUT 600 PROCESSORS 2 COST 200)
    set_tests_properties(sim/planted-ensemble PROPERTIES LABELS sim-long)
endif()

add_test(NAME sim/long COMMAND zabd-sim --fresh --minutes ${ZABD_SIM_MINUTES} --report --floors)
set_tests_properties(sim/long PROPERTIES LABELS sim-long TIMEOUT 86400)

if(NOT ZABD_SANITIZE)
    add_subdirectory(scenario)      # the seeds run the same code
endif()
