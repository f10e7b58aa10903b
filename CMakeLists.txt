cmake_minimum_required(VERSION 3.25)
project(zabd VERSION 0.7.0 LANGUAGES CXX DESCRIPTION "Coordination service that speaks ZooKeeper's protocol")

if(POLICY CMP0167)
    cmake_policy(SET CMP0167 NEW)           # Boost is found by its own CMake files
endif()
include(recipes/simple/library.cmake)
if(NOT PROJECT_IS_TOP_LEVEL)
    include(client/subproject.cmake)        # the libraries for C++ programs alone
    return()
endif()

# Options. A plain `cmake -B build` makes the programs and the libraries; CMakePresets.json adds the tests.
option(ZABD_TESTS "Configure tests and benchmarks, which need more packages than the programs (scripts/setup)" OFF)
option(ZABD_QUICK_BUILD "Optimize fully only what the requests of clients run (cmake/optimization.cmake)" OFF)
option(ZABD_OPTIMIZE_TESTS "Optimize the tests themselves, which take long to compile and not to run" OFF)
option(ZABD_GROUPS "Compile the files of a folder as one (cmake/unity.cmake)" ON)
option(ZABD_FUZZ "Build the fuzz targets and nothing else (needs clang)" OFF)
set(ZABD_SANITIZE "" CACHE STRING "Sanitizers, as -fsanitize= takes them: address,undefined or thread")
set(ZABD_PROFILE "" CACHE STRING "The stage of scripts/build-profiled: generate or use")
set(ZABD_MEMORY_MIB "" CACHE STRING "Memory for the build, if not all that the machine or the container has")

# Dependencies. scripts/setup has their lowest versions and their packages.
include(cmake/import_library.cmake)
find_package(Boost 1.81 REQUIRED)
find_package(OpenSSL 3.0.3 REQUIRED COMPONENTS Crypto SSL)      # older ones cannot use a keyed HMAC again
foreach(package CLI11 fmt nlohmann_json prometheus-cpp Snappy spdlog Threads ZLIB)
    find_package(${package} REQUIRED)
endforeach()
zabd_import_library(deflate::deflate deflate libdeflate.h)      # of it only the CRC-32, eight times as fast as zlib's
zabd_import_library(isal::isal isal isa-l/crc.h)                # of it only the CRC-32C
zabd_import_library(LMDB::lmdb lmdb lmdb.h)
zabd_import_library(uring::uring uring liburing.h)
find_package(re2 CONFIG QUIET)                                  # from 2023 on it needs Abseil, which its CMake files name
zabd_import_library(re2::re2 re2 re2/re2.h)

include(cmake/compiler.cmake)
include(cmake/targets.cmake)

# The layers (docs/internals/architecture.md). Each folder is a target, and uses no later layer: a unit test checks that.
zabd_layer(base wire)                                                       # ids, time, and ZooKeeper's records
zabd_layer(znode session zab core)                                          # the deterministic core
zabd_layer(storage storage/backup/store storage/backup net net/dns net/http net/sasl net/tls)      # disk and network
zabd_layer(client client/testing recipes recipes/simple)                    # the libraries for C++ programs
zabd_layer(ops)                                                             # operators' tasks, for zabctl and the admin UI
zabd_layer(config server admin)                                             # zoo.cfg, a running member, its HTTP endpoint
zabd_layer(programs/setup programs/zabd programs/zabctl)                    # main

include(cmake/sanitizers.cmake)
include(cmake/profile.cmake)
include(cmake/install.cmake)
if(ZABD_TESTS)
    enable_testing()
    add_subdirectory(tests)
endif()
