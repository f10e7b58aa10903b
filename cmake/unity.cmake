# Unity builds: the files of a target are compiled as one, so each template is instantiated once. All of zabd then takes a
# fraction of the time, and one changed file longer.
#
# Names in anonymous namespaces must therefore differ within a folder and its subfolders. A missing #include may go
# unnoticed: scripts/tidy without --quick reads each file by itself, and finds it.

function(zabd_group_files target)
    if(ZABD_GROUPS)
        # At the end of the folder, when its units and the properties of its files are known.
        cmake_language(EVAL CODE "cmake_language(DEFER CALL zabd_write_groups ${target})")
        # g++ warns of types in unnamed namespaces if they are used in an included file, as each file of a group is.
        target_compile_options(${target} PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
    endif()
endfunction()

# Before CMake 4.0, UNITY_BUILD includes the files by their absolute paths, so ccache would miss in another clone.
function(zabd_write_groups target)
    get_target_property(sources ${target} SOURCES)
    set(includes "")
    foreach(source ${sources})
        get_source_file_property(alone ${source} SKIP_UNITY_BUILD_INCLUSION)
        get_source_file_property(options ${source} COMPILE_OPTIONS)
        get_source_file_property(definitions ${source} COMPILE_DEFINITIONS)
        if(source MATCHES "\\.cpp$" AND NOT (alone OR options OR definitions))
            list(REMOVE_ITEM sources ${source})
            cmake_path(ABSOLUTE_PATH source)
            cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
            list(APPEND includes "#include \"${source}\"")
        endif()
    endforeach()

    set(number 0)
    while(includes)
        list(SUBLIST includes 0 ${zabd_group_size} group)
        list(REMOVE_ITEM includes ${group})
        list(JOIN group "\n" text)
        math(EXPR number "${number} + 1")
        file(CONFIGURE OUTPUT ${target}_${number}.cxx CONTENT "${text}\n")
        list(PREPEND sources ${CMAKE_CURRENT_BINARY_DIR}/${target}_${number}.cxx)
    endwhile()
    set_property(TARGET ${target} PROPERTY SOURCES ${sources})
endfunction()
