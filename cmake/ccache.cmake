# ccache, if it is installed. Clones and package builds share objects, because no path of a clone goes into one.

# Assertions and debug information name files from the root. Under ccache the compiler sees relative paths.
cmake_path(RELATIVE_PATH PROJECT_SOURCE_DIR BASE_DIRECTORY ${PROJECT_BINARY_DIR} OUTPUT_VARIABLE relative_root)
target_compile_options(zabd_options INTERFACE
    -ffile-prefix-map=${PROJECT_SOURCE_DIR}/= -ffile-prefix-map=${relative_root}/= -ffile-prefix-map=${PROJECT_BINARY_DIR}=.
    "$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")      # so that ccache may keep precompiled headers

find_program(ZABD_CCACHE ccache)
mark_as_advanced(ZABD_CCACHE)
if(ZABD_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
    # ccache refuses precompiled headers unless told that __TIME__ and the like do not matter in them.
    # In its depend mode, it does not run the preprocessor a second time.
    set(ccache_settings CCACHE_SLOPPINESS=pch_defines,time_macros,locale CCACHE_DEPEND=true)
    if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)      # clang's precompiled headers keep absolute paths
        list(APPEND ccache_settings CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=true)
    endif()
    set(CMAKE_CXX_COMPILER_LAUNCHER env ${ccache_settings} ${ZABD_CCACHE})
endif()
