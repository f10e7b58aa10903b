# <zabd/zabd.hpp> in a parent project (client/subproject.cmake): zabd::simple and zabd::simple_static, from the same objects.

file(GLOB sources CONFIGURE_DEPENDS recipes/simple/*.cpp)
add_library(zabd_simple_objects OBJECT EXCLUDE_FROM_ALL ${sources})
set_target_properties(zabd_simple_objects PROPERTIES POSITION_INDEPENDENT_CODE ON UNITY_BUILD ON
    CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
target_compile_options(zabd_simple_objects PRIVATE -w)
target_include_directories(zabd_simple_objects BEFORE PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(zabd_simple_objects PRIVATE zabd_recipes)

# --- shared ---

add_library(zabd_simple SHARED EXCLUDE_FROM_ALL $<TARGET_OBJECTS:zabd_simple_objects>)
add_library(zabd::simple ALIAS zabd_simple)
zabd_simple_library(zabd_simple)
target_include_directories(zabd_simple SYSTEM INTERFACE ${PROJECT_BINARY_DIR}/include)

# Installs the library if it was built, and gives the programs that link it a relative rpath. The folder is private to the
# parent project, so that a build without TLS never replaces or shadows the library of an installed zabd.
function(zabd_install_simple)
    set(programs bin)
    set(libraries lib)
    if(CMAKE_INSTALL_BINDIR)        # including GNUInstallDirs here would move the parent's own files
        set(programs "${CMAKE_INSTALL_BINDIR}")
    endif()
    if(CMAKE_INSTALL_LIBDIR)
        set(libraries "${CMAKE_INSTALL_LIBDIR}")
    endif()
    cmake_path(APPEND libraries "${CMAKE_PROJECT_NAME}")

    # install(TARGETS OPTIONAL) would leave an empty folder in projects that do not link the library.
    set(destination "\${CMAKE_INSTALL_PREFIX}")
    cmake_path(APPEND destination "${libraries}")
    set(library "$<TARGET_SONAME_FILE:zabd_simple>")
    cmake_policy(SET CMP0087 NEW)
    install(CODE "if(EXISTS \"${library}\")
        file(INSTALL DESTINATION \"${destination}\" TYPE SHARED_LIBRARY FOLLOW_SYMLINK_CHAIN FILES \"${library}\")
    endif()")

    if(NOT CMAKE_SKIP_RPATH AND NOT CMAKE_SKIP_INSTALL_RPATH)
        cmake_path(ABSOLUTE_PATH programs BASE_DIRECTORY "${CMAKE_INSTALL_PREFIX}/")
        cmake_path(ABSOLUTE_PATH libraries BASE_DIRECTORY "${CMAKE_INSTALL_PREFIX}/")
        cmake_path(RELATIVE_PATH libraries BASE_DIRECTORY "${programs}")
        # In a response file, because CMake's generators do not escape the $ of a link option correctly.
        set(options ${zabd_BINARY_DIR}/rpath.rsp)
        file(GENERATE OUTPUT ${options} CONTENT "-rpath=\"$ORIGIN/${libraries}\"\n")
        target_link_options(zabd_simple INTERFACE $<BUILD_INTERFACE:LINKER:@${options}>)
        set_property(TARGET zabd_simple APPEND PROPERTY INTERFACE_LINK_DEPENDS $<BUILD_INTERFACE:${options}>)
    endif()
endfunction()
# At the end of the top directory, the parent has chosen its folders. Rules there also survive EXCLUDE_FROM_ALL on ours.
cmake_language(DEFER DIRECTORY ${CMAKE_SOURCE_DIR} CALL zabd_install_simple)

# --- static ---

set(archives $<TARGET_FILE:zabd_recipes> $<TARGET_FILE:zabd_client>)
if(zabd_SECURITY)
    list(APPEND archives $<TARGET_FILE:zabd_security>)
endif()

# Of the parent's flags, only those that choose the machine and the linker. Others, like --gc-sections, fail with -r.
separate_arguments(flags UNIX_COMMAND "${CMAKE_CXX_FLAGS} ${CMAKE_EXE_LINKER_FLAGS}")
get_directory_property(link_options LINK_OPTIONS)
list(APPEND flags ${link_options})
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    list(FILTER flags INCLUDE REGEX "^-m(32|64|abi=.*)$")
    list(APPEND flags -flinker-output=nolto-rel)        # objcopy cannot edit the symbols of LTO bytecode
    list(APPEND flags -flto-partition=none)             # with -r, the partitioner of g++ 12 crashes on our code
else()
    list(FILTER flags INCLUDE REGEX "^-m(32|64)$|^(-mabi|--target|-fuse-ld|--ld-path)=")
    if(CMAKE_CXX_COMPILER_TARGET)
        list(APPEND flags --target=${CMAKE_CXX_COMPILER_TARGET})
    endif()
endif()
separate_arguments(compiler_arguments UNIX_COMMAND "${CMAKE_CXX_COMPILER_ARG1}")        # CXX="ccache g++"
set(link ${CMAKE_CXX_COMPILER} ${compiler_arguments} ${flags})

set(isolated ${PROJECT_BINARY_DIR}/zabd_simple$<CONFIG>.o)
add_custom_command(OUTPUT ${isolated}
    COMMAND ${CMAKE_COMMAND} "-DLINK=${link}" -DNM=${CMAKE_NM} -DOBJCOPY=${CMAKE_OBJCOPY} -DOUTPUT=${isolated}
        "-DOBJECTS=$<TARGET_OBJECTS:zabd_simple_objects>" "-DARCHIVES=${archives}" -P ${CMAKE_CURRENT_LIST_DIR}/isolate.cmake
    DEPENDS zabd_simple_objects $<TARGET_OBJECTS:zabd_simple_objects> ${archives}
        ${CMAKE_CURRENT_LIST_DIR}/isolate.cmake ${CMAKE_CURRENT_LIST_DIR}/exports.map
    VERBATIM)

add_library(zabd_simple_static STATIC EXCLUDE_FROM_ALL ${isolated})
add_library(zabd::simple_static ALIAS zabd_simple_static)
set_target_properties(zabd_simple_static PROPERTIES LINKER_LANGUAGE CXX)
target_compile_features(zabd_simple_static INTERFACE cxx_std_17)
target_include_directories(zabd_simple_static SYSTEM INTERFACE ${PROJECT_BINARY_DIR}/include)
target_link_libraries(zabd_simple_static PRIVATE Threads::Threads ${zabd_security_libraries})
target_link_options(zabd_simple_static INTERFACE LINKER:-z,nodelete)        # for plugins, as in library.cmake
