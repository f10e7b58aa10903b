# The language, and the target zabd_options, which has what all our code is compiled with.

if(NOT CMAKE_BUILD_TYPE)
    set(CMAKE_BUILD_TYPE Release)
endif()
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -g1")    # lines in stacks, no more; without NDEBUG: assertions are on in every build
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

add_library(zabd_options INTERFACE)
target_include_directories(zabd_options INTERFACE ${PROJECT_SOURCE_DIR})
target_compile_definitions(zabd_options INTERFACE _GLIBCXX_ASSERTIONS)

include(cmake/capacity.cmake)
include(cmake/warnings.cmake)
include(cmake/ccache.cmake)
