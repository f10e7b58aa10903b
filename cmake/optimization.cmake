# How far each target is optimized. By default, and so in the packages, all code gets the flags of the build type.
# ZABD_QUICK_BUILD, which scripts/run and the tests use, spends less on code that the client port's requests do not run:
#
#   level   for                                             default                 quick
#   HOT     the many small functions of each request        -O2, more inlining      the same
#   none    the rest of a request's way, and recovery       -O2                     the same
#   WARM    the C++ client, SASL, backups, HTTP's requests  -O2                     -O1, no debug lines
#   COLD    other HTTP routes, zoo.cfg, recipes, zabctl     -O2                     -Og, no debug lines
#
# Cold code always has precompiled headers.

if(CMAKE_BUILD_TYPE STREQUAL Debug)
    set(zabd_cold_options -O0)
elseif(ZABD_QUICK_BUILD)
    set(zabd_cold_options -Og -g0)
    set(zabd_warm_options -O1 -g0)
else()      # the optimizer has false alarms, and only the quick build checks every change (warnings.cmake)
    set(zabd_cold_options -w)
    set(zabd_warm_options -w)
endif()
zabd_precompile(zabd_cold HEADERS ${zabd_common_headers} LINK ${zabd_common_libraries}
    OPTIONS -fPIC ${zabd_cold_options})       # some cold code is in the shared library

function(zabd_optimize target level)
    if(level STREQUAL COLD)
        zabd_use_headers(${target} zabd_cold)
    elseif(level STREQUAL WARM)
        target_compile_options(${target} PRIVATE ${zabd_warm_options})
    elseif(level STREQUAL HOT AND CMAKE_CXX_COMPILER_ID STREQUAL GNU AND NOT ZABD_SANITIZE)
        target_compile_options(${target} PRIVATE
            -finline-limit=200 --param=inline-unit-growth=150 -fno-plt -fno-semantic-interposition
            # The generic tuning clears small structs with `rep stos`, which is slow to start.
            $<$<STREQUAL:${CMAKE_SYSTEM_PROCESSOR},x86_64>:-mtune=skylake>)
    endif()
endfunction()

# zabd_link_first(<program> <libraries that it links, without "zabd_">...)
# Of a template or inline function, the linker keeps the first copy. So these libraries must precede the program's cold or
# unoptimized code, or they would run its slow copies.
function(zabd_link_first program)
    if(NOT CMAKE_BUILD_TYPE STREQUAL Debug)
        list(TRANSFORM ARGN REPLACE "(.+)" "$<TARGET_OBJECTS:zabd_\\1>" OUTPUT_VARIABLE objects)
        target_link_options(${program} PRIVATE ${objects})
    endif()
endfunction()
