# A program as users of this release wrote it, with a server's address as its argument. ../format-2 has those with Asio.
cmake_minimum_required(VERSION 3.25)
project(zabd_user LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 17)
find_package(zabd 0.6 REQUIRED COMPONENTS simple)

add_executable(simple simple.cpp)
target_link_libraries(simple PRIVATE zabd::simple)
