# Programs as users of this release wrote them, each with a server's address as its argument. They find the installed library in
# both ways that it offers.
cmake_minimum_required(VERSION 3.25)
project(zabd_user LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 23)
find_package(zabd 0.6 REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(zabd REQUIRED IMPORTED_TARGET zabd)

add_executable(client client.cpp)
target_link_libraries(client PRIVATE zabd::client)

add_executable(locks locks.cpp)
target_link_libraries(locks PRIVATE zabd::recipes)

add_executable(recipes recipes.cpp)
target_link_libraries(recipes PRIVATE zabd::recipes)

add_executable(blocking blocking.cpp)
target_link_libraries(blocking PRIVATE PkgConfig::zabd)
