# Read by find_package(zabd). Defines the targets zabd::simple, which needs no other package; zabd::client, zabd::recipes
# and zabd::testing; and zabd::shared, one library with these three.
include(CMakeFindDependencyMacro)
find_dependency(Threads)
# With COMPONENTS simple, the project's own choice of Boost and OpenSSL is left alone.
if(NOT zabd_FIND_COMPONENTS STREQUAL "simple")
    find_dependency(Boost)      # its version is checked by zabd/requirements.hpp, which names the way out
    find_dependency(OpenSSL 3)
endif()
include("${CMAKE_CURRENT_LIST_DIR}/zabd-targets.cmake")
