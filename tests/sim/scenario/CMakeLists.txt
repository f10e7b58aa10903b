# Scripts of what an ensemble does, with what they show recorded in them. docs/internals/testing.md tells how to write
# one.

file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_executable(zabd-scenarios ${sources})
target_link_libraries(zabd-scenarios PRIVATE zabd_sim)
zabd_group_files(zabd-scenarios)
zabd_use_headers(zabd-scenarios zabd_cold)

add_test(NAME sim/scenarios COMMAND zabd-scenarios ${CMAKE_CURRENT_SOURCE_DIR}/../scenarios)
set_tests_properties(sim/scenarios PROPERTIES LABELS sim TIMEOUT 300)

# Seeds seldom elect a new leader while the former one still has its lease.
add_test(NAME sim/sync-without-quorum COMMAND zabd-scenarios --planted sync-without-quorum
    ${CMAKE_CURRENT_SOURCE_DIR}/../scenarios/stale-leader-with-a-follower.txt)
set_tests_properties(sim/sync-without-quorum PROPERTIES LABELS sim PASS_REGULAR_EXPRESSION "broken: I-LIN")
