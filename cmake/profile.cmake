# The two stages of scripts/build-profiled. Only the deterministic libraries take part, and only their branches are
# counted: profiles of values would record addresses, which differ from run to run.

if(NOT ZABD_PROFILE)
    return()
endif()
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    message(FATAL_ERROR "the profile-guided build needs g++: unset CXX, or use scripts/package --quick")
endif()

set(profiled core znode zab wire session base)
if(ZABD_PROFILE STREQUAL generate)
    set(profile_options -fprofile-generate -g0)
    add_executable(zabd-train tests/bench/instructions.cpp)
    target_link_libraries(zabd-train PRIVATE zabd_core)
    target_link_options(zabd-train PRIVATE -fprofile-generate)
    zabd_link_first(zabd-train ${profiled})
else()
    set(profile_options -fprofile-use -fprofile-partial-training -flto)
    target_link_options(zabd PRIVATE -flto=${zabd_compilers} -w)
endif()

foreach(target ${profiled})
    # The release build checks the warnings: with a profile, g++ 12 has false ones.
    target_compile_options(zabd_${target} PRIVATE ${profile_options} -fno-profile-values -fno-vpt -w)
    set_target_properties(zabd_${target} PROPERTIES CXX_COMPILER_LAUNCHER "")       # a cache might overlook a new profile
endforeach()
