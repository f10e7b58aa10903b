# zabd as a part of another project (add_subdirectory, FetchContent): the libraries for C++ programs, by the names that
# find_package(zabd) gives them. Needs Boost's headers, and zabd::recipes and zabd::simple also those of
# nlohmann_json.
# With set(zabd_SECURITY ON) the client has TLS and SASL, and needs OpenSSL, Cyrus SASL and MIT Kerberos.
#
# Targets, functions and the cache are shared with the other project, so each name of ours begins with zabd. Only what that
# project links is built, and nothing is installed but the shared library of zabd::simple.

find_package(Threads REQUIRED)
find_package(Boost 1.81 REQUIRED)
find_package(nlohmann_json QUIET)

set(headers ${PROJECT_BINARY_DIR}/include/zabd)
set(boost_version ${Boost_VERSION})
include(client/name_headers.cmake)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${copied})

# zabd_library(<name> <patterns of source files>...)
function(zabd_library name)
    file(GLOB sources CONFIGURE_DEPENDS ${ARGN})
    list(REMOVE_ITEM sources ${PROJECT_SOURCE_DIR}/base/base64.cpp)      # needs OpenSSL, and no client uses it
    add_library(zabd_${name} STATIC EXCLUDE_FROM_ALL ${sources})
    add_library(zabd::${name} ALIAS zabd_${name})
    set_target_properties(zabd_${name} PROPERTIES POSITION_INDEPENDENT_CODE ON UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 10)
    target_compile_features(zabd_${name} PUBLIC cxx_std_23)
    target_compile_options(zabd_${name} PRIVATE -w)       # the other project may have -Werror, and a newer compiler
    # Before the other project's directories, which may have files of the same names.
    target_include_directories(zabd_${name} BEFORE PRIVATE ${PROJECT_SOURCE_DIR})
    target_include_directories(zabd_${name} SYSTEM INTERFACE ${PROJECT_BINARY_DIR}/include)
endfunction()

zabd_library(client base/*.cpp base/system/file_call.cpp base/system/text_file.cpp wire/*.cpp client/*.cpp net/dns/*.cpp net/asio_impl.cpp)
target_link_libraries(zabd_client PUBLIC Boost::headers Threads::Threads)
target_compile_definitions(zabd_client PUBLIC BOOST_ASIO_SEPARATE_COMPILATION)

if(zabd_SECURITY)
    find_package(OpenSSL 3 REQUIRED)
    zabd_library(security net/tls/*.cpp net/sasl/*.cpp base/system/background_call.cpp)
    set(zabd_security_libraries OpenSSL::SSL sasl2 gssapi_krb5)
    target_link_libraries(zabd_security PRIVATE zabd_client ${zabd_security_libraries})
    target_link_libraries(zabd_client PRIVATE zabd_security)
else()
    set_source_files_properties(client/security.cpp PROPERTIES COMPILE_DEFINITIONS ZABD_WITHOUT_SECURITY)
endif()

zabd_library(testing client/testing/*.cpp base/system/spawn_program.cpp)
target_link_libraries(zabd_testing PUBLIC zabd_client)

if(nlohmann_json_FOUND)
    zabd_library(recipes recipes/*.cpp recipes/subtree/*.cpp)
    target_link_libraries(zabd_recipes PUBLIC zabd_client PRIVATE nlohmann_json::nlohmann_json)
    include(recipes/simple/subproject.cmake)
else()
    message(STATUS "zabd: no targets zabd::recipes and zabd::simple, because nlohmann_json was not found")
endif()
