# Programs as users of this release wrote them, each with a server's address as its argument. ../programs has those with Asio.
cmake_minimum_required(VERSION 3.25)
project(zabd_user LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 17)
find_package(zabd 0.6 REQUIRED COMPONENTS simple)

foreach(name acls basics recipes waits)
    add_executable(${name} ${name}.cpp)
    target_link_libraries(${name} PRIVATE zabd::simple)
endforeach()
