# The warnings of the compiler, and when they are errors.

target_compile_options(zabd_options INTERFACE
    -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wno-sign-conversion -Wcast-qual -Wformat=2
    -Wnon-virtual-dtor -Woverloaded-virtual -Wextra-semi -Wimplicit-fallthrough
    $<$<CXX_COMPILER_ID:GNU>:-Wduplicated-cond -Wlogical-op>
    # g++ 12 gives false alarms on std::string (GCC bugs 105651, 105329).
    $<$<CXX_COMPILER_ID:GNU>:-Wno-restrict -Wno-array-bounds -Wno-stringop-overflow -Wno-stringop-overread>
    $<$<CXX_COMPILER_ID:Clang>:-Wno-deprecated-declarations>)      # libstdc++'s stable_sort uses what it deprecates

# Warnings are errors in the very build that checks every change. Another compiler, processor, flag or grouping of files
# may bring other warnings, which must not stop a user. Packages have -Werror too, or they would not share its objects.
set(build "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION} ${CMAKE_SYSTEM_PROCESSOR} ${CMAKE_BUILD_TYPE}")
if(build STREQUAL "GNU 12.2.0 x86_64 Release" AND NOT CMAKE_CXX_FLAGS AND ZABD_GROUPS AND zabd_group_size EQUAL -1)
    set(zabd_is_reference_build ON)     # the budgets of instructions are for it too
endif()
if(zabd_is_reference_build AND NOT DEFINED CMAKE_COMPILE_WARNING_AS_ERROR)
    set(CMAKE_COMPILE_WARNING_AS_ERROR ON)
endif()
