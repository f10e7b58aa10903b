# ccache, if it is installed. Clones and package builds share objects, because no path of a clone goes into one.

target_compile_options(zabd_options INTERFACE
    -fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=      # assertions name files from the root, wherever that is
    "$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")      # so that ccache may keep precompiled headers

find_program(ZABD_CCACHE ccache)
mark_as_advanced(ZABD_CCACHE)
if(ZABD_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
    # ccache refuses precompiled headers unless told that __TIME__ and the like do not matter in them.
    # In its depend mode, it does not run the preprocessor a second time.
    set(ccache_settings CCACHE_SLOPPINESS=pch_defines,time_macros CCACHE_DEPEND=true)
    if(NOT ZABD_SANITIZE)       # the packages are built in another directory, of the objects that the tests have used
        list(APPEND ccache_settings CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=true)
    endif()
    set(CMAKE_CXX_COMPILER_LAUNCHER env ${ccache_settings} ${ZABD_CCACHE})
endif()
