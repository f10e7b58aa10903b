# Turns this directory's shared library into the one that users link, in an installation or in a parent project.
function(zabd_simple_library target)
    set(exports ${PROJECT_SOURCE_DIR}/recipes/simple/exports.map)
    set_target_properties(${target} PROPERTIES OUTPUT_NAME zabd_simple VERSION ${PROJECT_VERSION}
        SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR} LINK_DEPENDS ${exports}
        CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
    target_link_libraries(${target} PRIVATE $<BUILD_INTERFACE:zabd_recipes>)
    target_link_options(${target} PRIVATE LINKER:--version-script=${exports})
    target_link_options(${target} PRIVATE LINKER:-z,nodelete)       # a name lookup may outlive its client and dlclose()
    target_compile_features(${target} INTERFACE cxx_std_17)
endfunction()
