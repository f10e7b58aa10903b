cmake_minimum_required(VERSION 3.25)
project(zabd VERSION 0.6.0 LANGUAGES CXX DESCRIPTION "Coordination service that speaks ZooKeeper's protocol")

if(POLICY CMP0167)
    cmake_policy(SET CMP0167 NEW)       # Boost is found by its own CMake files
endif()

include(recipes/simple/library.cmake)

if(NOT PROJECT_IS_TOP_LEVEL)
    include(client/subproject.cmake)        # the libraries for C++ programs alone
    return()
endif()

# --- Options ---------------------------------------------------------------------------------------------------------
# A plain `cmake -B build` makes the programs and the libraries. The presets (CMakePresets.json) add the tests.

option(ZABD_TESTS "Configure tests and benchmarks, which need more packages than the programs (scripts/setup)" OFF)
option(ZABD_OPTIMIZE_TESTS "Optimize the tests themselves, which take long to compile and not to run" OFF)
option(ZABD_GROUPS "Compile the files of a directory as one: all of zabd takes a fraction of the time, one changed file longer" ON)
option(ZABD_FUZZ "Build the fuzz targets and nothing else (needs clang)" OFF)
set(ZABD_SANITIZE "" CACHE STRING "Sanitizers, as -fsanitize= takes them: address,undefined or thread")
set(ZABD_PROFILE "" CACHE STRING "The stage of scripts/build-profiled: generate or use")
set(ZABD_MEMORY_MIB "" CACHE STRING "Memory for the build, if not all that the machine or the container has")

if(NOT CMAKE_BUILD_TYPE)
    set(CMAKE_BUILD_TYPE Release)
endif()
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -g1")    # lines in stacks, no more; without NDEBUG: assertions are on in every build
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

# One compiler or linker for each processor, as far as the memory goes. The fastest build takes 3 GiB for each: it compiles
# whole directories, and g++ does not collect its garbage below 1 GiB, which saves a fifth of its time. A slower one takes half.
execute_process(COMMAND ${PROJECT_SOURCE_DIR}/scripts/capacity OUTPUT_VARIABLE capacity COMMAND_ERROR_IS_FATAL ANY)
separate_arguments(capacity UNIX_COMMAND "${capacity}")
list(POP_FRONT capacity processors memory_mib)
if(ZABD_MEMORY_MIB)
    set(memory_mib ${ZABD_MEMORY_MIB})
endif()
if(memory_mib GREATER_EQUAL 6144)
    math(EXPR compilers "${memory_mib} / 3072")
    set(zabd_group_size 0)
    set(garbage_collection --param=ggc-min-heapsize=1048576)
else()
    math(EXPR compilers "${memory_mib} / 1536")
    set(zabd_group_size 12)
    set(garbage_collection --param=ggc-min-expand=30)
endif()
if(compilers GREATER processors)
    set(compilers ${processors})
elseif(compilers EQUAL 0)
    set(compilers 1)
endif()
set_property(GLOBAL APPEND PROPERTY JOB_POOLS compilers=${compilers})
set(CMAKE_JOB_POOL_COMPILE compilers)
set(CMAKE_JOB_POOL_LINK compilers)

# Warnings are errors in the very build that checks every change. Another compiler, processor, flag or grouping of files
# may bring other warnings, which must not stop a user. No script chooses otherwise, so all share their objects.
set(build "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION} ${CMAKE_SYSTEM_PROCESSOR} ${CMAKE_BUILD_TYPE}")
if(build STREQUAL "GNU 12.2.0 x86_64 Release" AND NOT CMAKE_CXX_FLAGS AND ZABD_GROUPS AND zabd_group_size EQUAL 0)
    set(zabd_is_reference_build ON)     # the budgets of instructions are for it too
endif()
if(zabd_is_reference_build AND NOT DEFINED CMAKE_COMPILE_WARNING_AS_ERROR)
    set(CMAKE_COMPILE_WARNING_AS_ERROR ON)
endif()

find_program(ZABD_CCACHE ccache)
mark_as_advanced(ZABD_CCACHE)
if(ZABD_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
    # ccache refuses precompiled headers unless told that __TIME__ and the like do not matter in them.
    # In its depend mode, it does not run the preprocessor a second time.
    set(ccache_settings CCACHE_SLOPPINESS=pch_defines,time_macros CCACHE_DEPEND=true)
    if(NOT ZABD_SANITIZE)       # the packages are built in another directory, of the objects that the tests have used
        list(APPEND ccache_settings CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=true)
    endif()
    set(CMAKE_CXX_COMPILER_LAUNCHER env ${ccache_settings} ${ZABD_CCACHE})
endif()

# --- Dependencies: scripts/setup has their lowest versions and their packages -----------------------------------------

find_package(Threads REQUIRED)
find_package(ZLIB REQUIRED)
find_package(OpenSSL 3.0.3 REQUIRED COMPONENTS Crypto SSL)     # older ones cannot use a keyed HMAC again
find_package(Boost 1.81 REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(CLI11 REQUIRED)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(prometheus-cpp CONFIG REQUIRED)
find_package(Snappy REQUIRED)                       # it and zlib: ZooKeeper's compressed snapshots

# For a library that has no CMake files. Its places are in <NAME>_LIBRARY and <NAME>_INCLUDE_DIR.
function(zabd_import_library target name header)
    string(TOUPPER ${name} prefix)
    find_library(${prefix}_LIBRARY ${name} REQUIRED)
    find_path(${prefix}_INCLUDE_DIR ${header} REQUIRED)
    add_library(${target} UNKNOWN IMPORTED)
    set_target_properties(${target} PROPERTIES
        IMPORTED_LOCATION ${${prefix}_LIBRARY} INTERFACE_INCLUDE_DIRECTORIES ${${prefix}_INCLUDE_DIR})
endfunction()
zabd_import_library(deflate::deflate deflate libdeflate.h)      # of it only the CRC-32, eight times as fast as zlib's
zabd_import_library(LMDB::lmdb lmdb lmdb.h)
zabd_import_library(uring::uring uring liburing.h)

# Regular expressions in linear time. Versions from 2023 on need Abseil, which their CMake files name.
find_package(re2 CONFIG QUIET)
if(NOT re2_FOUND)
    zabd_import_library(re2::re2 re2 re2/re2.h)
endif()

# --- What every target of ours is compiled with -----------------------------------------------------------------------

add_library(zabd_options INTERFACE)
target_include_directories(zabd_options INTERFACE ${PROJECT_SOURCE_DIR})
target_compile_definitions(zabd_options INTERFACE _GLIBCXX_ASSERTIONS)
target_compile_options(zabd_options INTERFACE
    -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wno-sign-conversion -Wcast-qual -Wformat=2
    -Wnon-virtual-dtor -Woverloaded-virtual -Wextra-semi -Wimplicit-fallthrough
    $<$<CXX_COMPILER_ID:GNU>:-Wduplicated-cond -Wlogical-op>
    # g++ 12 gives false alarms on std::string (GCC bugs 105651, 105329).
    $<$<CXX_COMPILER_ID:GNU>:-Wno-restrict -Wno-array-bounds -Wno-stringop-overflow -Wno-stringop-overread>
    $<$<CXX_COMPILER_ID:GNU>:${garbage_collection}>
    -fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=      # assertions name files from the root, wherever that is
    "$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>"      # so that ccache may keep precompiled headers
    $<$<CXX_COMPILER_ID:Clang>:-Wno-deprecated-declarations>)      # libstdc++'s stable_sort uses what it deprecates
if(ZABD_SANITIZE)
    target_compile_options(zabd_options INTERFACE
        -fsanitize=${ZABD_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer
        # Its guards multiply the paths that the optimizer sees, which then warns of some that nobody can take.
        $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>
        # Asio has fences, which the thread sanitizer does not know; nothing of ours relies on them.
        $<$<CXX_COMPILER_ID:GNU>:-Wno-tsan>)
    target_link_options(zabd_options INTERFACE -fsanitize=${ZABD_SANITIZE})
endif()
if(ZABD_FUZZ)
    target_compile_options(zabd_options INTERFACE -fsanitize=fuzzer-no-link)
endif()

# --- One target per directory; the LINK lines are the dependency diagram of docs/internals/architecture.md -------------

include(cmake/targets.cmake)

set(zabd_common_libraries zabd_asio fmt::fmt nlohmann_json::nlohmann_json)
set(zabd_common_headers
    <boost/asio/any_completion_handler.hpp> <boost/asio/as_tuple.hpp> <boost/asio/co_spawn.hpp>
    <boost/asio/io_context.hpp> <boost/asio/ip/tcp.hpp> <boost/asio/steady_timer.hpp> <boost/asio/use_awaitable.hpp>
    <boost/container/small_vector.hpp> <boost/unordered/unordered_flat_map.hpp> <fmt/format.h> <nlohmann/json.hpp>)
zabd_precompile(zabd_cold HEADERS ${zabd_common_headers} LINK ${zabd_common_libraries}
    OPTIONS -fPIC $<IF:$<CONFIG:Debug>,-O0,-Og>)      # some cold code is in the shared library

# Ninja compiles in this order. The slowest come first, so that no processor is idle at the end.
set(folders core storage client ops/zabctl server server/admin zab znode recipes storage/backup net ops server/program
    net/tls net/http wire recipes/simple net/sasl net/dns base session client/testing)
foreach(folder ${folders})
    if(ZABD_FUZZ)
        add_subdirectory(${folder} EXCLUDE_FROM_ALL)
    else()
        add_subdirectory(${folder})
    endif()
endforeach()
foreach(program zabd zabctl)        # where users' scripts expect them
    set_target_properties(${program} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/${program})
endforeach()

if(ZABD_SANITIZE)       # optimizing these takes longer than all that the tests do with them
    foreach(target client contenders net recipes server testing)
        zabd_use_headers(zabd_${target} zabd_cold)
    endforeach()
    foreach(target asio sasl simple)
        target_compile_options(zabd_${target} PRIVATE -O0)
    endforeach()
elseif(CMAKE_CXX_COMPILER_ID STREQUAL GNU)      # each request passes through many small functions of these
    foreach(target core wire zab znode)
        target_compile_options(zabd_${target} PRIVATE
            -finline-limit=200 --param=inline-unit-growth=150 -fno-plt -fno-semantic-interposition
            # The generic tuning clears small structs with `rep stos`, which is slow to start.
            $<$<STREQUAL:${CMAKE_SYSTEM_PROCESSOR},x86_64>:-mtune=skylake>)
    endforeach()
endif()

if(ZABD_PROFILE)
    include(cmake/profile.cmake)
endif()

# Short fuzzing uses the sanitizer build, and needs to know which branches were taken. ZABD_FUZZ also traces
# comparisons, which finds more, but would slow down the unit tests.
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang AND ZABD_SANITIZE MATCHES address AND NOT ZABD_FUZZ)
    set(zabd_sanitizes_briefly ON)      # for every change; the builds with g++ leave out nothing
    set_target_properties(zabctl zabd_zabctl PROPERTIES EXCLUDE_FROM_ALL ON)
    # These guard every use of a pointer, and are slow to compile. The address sanitizer finds most of what they do.
    target_compile_options(zabd_options INTERFACE -fno-sanitize=null,alignment,vptr)
    set(zabd_branch_counters -fsanitize-coverage=inline-8bit-counters,pc-table)
    foreach(target backup base core http net sasl server session storage tls wire zab znode)
        target_compile_options(zabd_${target} PRIVATE ${zabd_branch_counters})
    endforeach()
endif()

if(ZABD_TESTS)
    enable_testing()
    add_subdirectory(tests)
endif()

# --- Install ----------------------------------------------------------------------------------------------------------

# The server, zabctl, and for C++ programs the client and the recipes: client/zabdConfig.cmake names their targets.

include(GNUInstallDirs)
if(NOT ZABD_FUZZ AND NOT ZABD_SANITIZE)
    install(TARGETS zabd zabctl)
    foreach(program zabd zabctl)
        get_target_property(folder ${program} SOURCE_DIR)
        install(FILES ${folder}/bash_completion DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions
            RENAME ${program})
    endforeach()
    install(FILES README.md CONTRIBUTING.md DESTINATION ${CMAKE_INSTALL_DOCDIR})
    install(DIRECTORY docs DESTINATION ${CMAKE_INSTALL_DOCDIR})       # where README links to them

    set(libraries base wire asio sasl client contenders recipes testing dns tls)      # cold code last: see zabd_link_first()
    set(include_dir ${CMAKE_INSTALL_INCLUDEDIR}/zabd)
    foreach(library ${libraries})
        set_target_properties(zabd_${library} PROPERTIES EXPORT_NAME ${library})
        target_compile_features(zabd_${library} PUBLIC cxx_std_23)
        set_target_properties(zabd_${library} PROPERTIES POSITION_INDEPENDENT_CODE ON)     # for plugins
        target_include_directories(zabd_${library} INTERFACE
            $<INSTALL_INTERFACE:${include_dir}> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
        install(TARGETS zabd_${library} EXPORT zabd-targets)
    endforeach()
    # All of it as one shared library, of the objects that the static ones have.
    list(TRANSFORM libraries REPLACE "(.+)" "$<TARGET_OBJECTS:zabd_\\1>" OUTPUT_VARIABLE objects)
    add_library(zabd_shared SHARED ${objects})
    set_target_properties(zabd_shared PROPERTIES EXPORT_NAME shared OUTPUT_NAME zabd VERSION ${PROJECT_VERSION}
        SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR})
    target_link_libraries(zabd_shared PRIVATE zabd_options Boost::headers OpenSSL::SSL sasl2 gssapi_krb5
        PUBLIC Threads::Threads)
    target_compile_features(zabd_shared PUBLIC cxx_std_23)
    target_compile_definitions(zabd_shared INTERFACE BOOST_ASIO_SEPARATE_COMPILATION)
    target_include_directories(zabd_shared INTERFACE
        $<INSTALL_INTERFACE:${include_dir}> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
    install(TARGETS zabd_shared EXPORT zabd-targets)
    # <zabd/zabd.hpp>, with a copy of all that it needs, which it keeps to itself.
    set_target_properties(zabd_simple PROPERTIES POSITION_INDEPENDENT_CODE ON)
    add_library(zabd_simple_shared SHARED $<TARGET_OBJECTS:zabd_simple>)
    set_target_properties(zabd_simple_shared PROPERTIES EXPORT_NAME simple)
    zabd_simple_library(zabd_simple_shared)
    target_include_directories(zabd_simple_shared INTERFACE $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
    install(TARGETS zabd_simple_shared EXPORT zabd-targets)
    install(FILES recipes/simple/zabd.hpp DESTINATION ${include_dir})
    foreach(folder base wire client recipes client/testing)
        file(GLOB headers CONFIGURE_DEPENDS ${folder}/*.hpp)
        cmake_path(GET folder FILENAME name)
        install(FILES ${headers} DESTINATION ${include_dir}/${name})
    endforeach()
    install(CODE "set(headers \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${include_dir}\")
        set(boost_version ${Boost_VERSION})")
    install(SCRIPT client/name_headers.cmake)
    install(EXPORT zabd-targets NAMESPACE zabd:: DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/zabd)

    include(CMakePackageConfigHelpers)
    write_basic_package_version_file(zabdConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
    install(FILES client/zabdConfig.cmake ${CMAKE_CURRENT_BINARY_DIR}/zabdConfigVersion.cmake
        DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/zabd)
    file(RELATIVE_PATH up /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)       # so that an installation may be moved
    configure_file(client/zabd.pc.in zabd.pc @ONLY)
    configure_file(recipes/simple/zabd-simple.pc.in zabd-simple.pc @ONLY)
    install(FILES ${CMAKE_CURRENT_BINARY_DIR}/zabd.pc ${CMAKE_CURRENT_BINARY_DIR}/zabd-simple.pc
        DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
endif()
