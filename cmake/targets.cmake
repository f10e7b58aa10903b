# How a directory becomes a target, and how its files are compiled. Three things keep the build short:
#
# Unity builds   The files of a target are compiled as one, so each template is instantiated once. Names in anonymous
#                namespaces must therefore differ within a directory and its subdirectories.
# Cold code      What costs the requests of the client port no time, such as HTTP and configuration, is compiled with -Og
#                from precompiled headers.
# Units          A large directory is divided, so that an edit recompiles only a part of it.
#
# The first two hide a missing #include. scripts/tidy without --quick reads each file by itself, and finds it.

# zabd_folder(<target> [COLD] LINK <targets that its files may include>... [EXCEPT <sources of another target>...])
function(zabd_folder target)
    cmake_parse_arguments(PARSE_ARGV 1 ARG "COLD" "" "LINK;EXCEPT")
    file(GLOB_RECURSE sources RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS *.cpp)
    file(GLOB subfolders RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */CMakeLists.txt)      # targets of their own
    foreach(list ${subfolders})
        cmake_path(GET list PARENT_PATH subfolder)
        list(FILTER sources EXCLUDE REGEX "^${subfolder}/")
    endforeach()
    list(REMOVE_ITEM sources ${ARG_EXCEPT})
    add_library(${target} STATIC ${sources})
    target_link_libraries(${target} PUBLIC $<BUILD_INTERFACE:zabd_options> ${ARG_LINK})
    zabd_group_files(${target})
    if(ARG_COLD)
        zabd_use_headers(${target} zabd_cold)
    endif()
endfunction()

# zabd_unit(<target> <name> [COLD] <patterns of source files>...)
# Compiles these files of the target apart from the others. A file belongs to the first unit that names it. The builds
# of type Debug, as with sanitizers, are not divided, because each unit instantiates the common templates again.
function(zabd_unit target name)
    if(CMAKE_BUILD_TYPE STREQUAL Debug)
        return()
    endif()
    cmake_parse_arguments(PARSE_ARGV 2 ARG "COLD" "" "")
    get_target_property(others ${target} SOURCES)
    set(unit ${target}_${name})
    add_library(${unit} OBJECT)
    foreach(pattern ${ARG_UNPARSED_ARGUMENTS})
        file(GLOB files RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} ${pattern}.cpp)
        if(NOT files)
            message(FATAL_ERROR "${unit}: there is no file ${pattern}.cpp")
        endif()
        foreach(file ${files})
            if(file IN_LIST others)
                list(REMOVE_ITEM others ${file})
                target_sources(${unit} PRIVATE ${file})
            endif()
        endforeach()
    endforeach()
    set_property(TARGET ${target} PROPERTY SOURCES ${others} $<TARGET_OBJECTS:${unit}>)
    get_target_property(libraries ${target} INTERFACE_LINK_LIBRARIES)
    target_link_libraries(${unit} PRIVATE ${libraries})
    zabd_group_files(${unit})
    if(ARG_COLD)
        zabd_use_headers(${unit} zabd_cold)
    endif()
endfunction()

function(zabd_group_files target)
    if(ZABD_GROUPS)
        set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE ${zabd_group_size})
        # g++ warns of types in unnamed namespaces if they are used in an included file, as each file of a group is.
        target_compile_options(${target} PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
    endif()
endfunction()

# zabd_precompile(<name> HEADERS <headers>... LINK <their libraries>... OPTIONS <options of the compiler>...)
# Precompiles these headers, and the usual ones of the standard library.
function(zabd_precompile name)
    cmake_parse_arguments(PARSE_ARGV 1 ARG "" "" "HEADERS;LINK;OPTIONS")
    file(CONFIGURE OUTPUT ${name}.cpp CONTENT "")
    add_library(${name} STATIC EXCLUDE_FROM_ALL ${CMAKE_CURRENT_BINARY_DIR}/${name}.cpp)
    target_link_libraries(${name} PUBLIC zabd_options ${ARG_LINK})
    target_compile_options(${name} PUBLIC ${ARG_OPTIONS})
    target_precompile_headers(${name} PRIVATE
        <algorithm> <charconv> <chrono> <deque> <expected> <filesystem> <fstream> <functional> <future> <map> <memory>
        <optional> <random> <ranges> <set> <span> <string> <unordered_map> <variant> <vector> ${ARG_HEADERS})
endfunction()

# Compiles the target with the headers and the options of a zabd_precompile().
function(zabd_use_headers target name)
    target_link_libraries(${target} PRIVATE $<BUILD_INTERFACE:${name}>)
    target_precompile_headers(${target} REUSE_FROM ${name})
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
