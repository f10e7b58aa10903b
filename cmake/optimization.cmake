# How far each target is optimized.

zabd_precompile(zabd_cold HEADERS ${zabd_common_headers} LINK ${zabd_common_libraries}
    OPTIONS -fPIC $<IF:$<CONFIG:Debug>,-O0,-Og>)      # some cold code is in the shared library

function(zabd_optimize target level)
    if(level STREQUAL COLD)
        zabd_use_headers(${target} zabd_cold)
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
