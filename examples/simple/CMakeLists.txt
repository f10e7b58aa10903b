# A project in C++17 that uses <zabd/zabd.hpp> of an installed zabd. It needs no Boost.
cmake_minimum_required(VERSION 3.25)
project(zabd_simple_example LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 17)
find_package(zabd REQUIRED COMPONENTS simple)

foreach(name scheduler service)
    add_executable(${name} ${name}.cpp)
    target_link_libraries(${name} PRIVATE zabd::simple)
endforeach()
