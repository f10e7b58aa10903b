# Makes a target of a library that has no CMake files. Its places are in <NAME>_LIBRARY and <NAME>_INCLUDE_DIR.
function(zabd_import_library target name header)
    if(TARGET ${target})
        return()
    endif()
    string(TOUPPER ${name} prefix)
    find_library(${prefix}_LIBRARY ${name} REQUIRED)
    find_path(${prefix}_INCLUDE_DIR ${header} REQUIRED)
    add_library(${target} UNKNOWN IMPORTED)
    set_target_properties(${target} PROPERTIES
        IMPORTED_LOCATION ${${prefix}_LIBRARY} INTERFACE_INCLUDE_DIRECTORIES ${${prefix}_INCLUDE_DIR})
endfunction()
