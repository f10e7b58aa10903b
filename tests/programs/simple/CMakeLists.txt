# With the Boost in OWN_BOOST, and a zabd that is installed or else fetched from ZABD_SOURCES.
cmake_minimum_required(VERSION 3.25)
project(beside_asio LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 17)
if(ZABD_SOURCES)
    include(FetchContent)
    FetchContent_Declare(zabd SOURCE_DIR ${ZABD_SOURCES})
    FetchContent_MakeAvailable(zabd)
else()
    find_package(zabd REQUIRED COMPONENTS simple)
endif()

add_library(objects OBJECT beside_asio.cpp)
target_include_directories(objects SYSTEM PRIVATE ${OWN_BOOST})
target_link_libraries(objects PRIVATE zabd::simple)

add_executable(beside_asio $<TARGET_OBJECTS:objects>)
target_link_libraries(beside_asio PRIVATE zabd::simple)

if(ZABD_SOURCES)
    add_executable(beside_asio_static $<TARGET_OBJECTS:objects>)
    target_link_libraries(beside_asio_static PRIVATE zabd::simple_static)
    install(TARGETS beside_asio beside_asio_static)
endif()
