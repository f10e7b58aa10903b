# The tests link this. Users get a shared library of the same objects (cmake/install.cmake).
zabd_folder(zabd_simple LEVEL WARM LINK zabd_recipes)
set_target_properties(zabd_simple PROPERTIES CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)

# zabd.hpp stands alone, so it repeats the version.
math(EXPR number "${PROJECT_VERSION_MAJOR} * 10000 + ${PROJECT_VERSION_MINOR} * 100 + ${PROJECT_VERSION_PATCH}")
file(STRINGS zabd.hpp defined REGEX "^#define ZABD_VERSION_NUMBER ${number}$")
if(NOT defined)
    message(FATAL_ERROR "recipes/simple/zabd.hpp must define ZABD_VERSION_NUMBER as ${number}")
endif()
