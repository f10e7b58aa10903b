# Unity builds: the files of a target are compiled as one, so each template is instantiated once. All of zabd then takes a
# fraction of the time, and one changed file longer.
#
# Names in anonymous namespaces must therefore differ within a folder and its subfolders. A missing #include may go
# unnoticed: scripts/tidy without --quick reads each file by itself, and finds it.

function(zabd_group_files target)
    if(ZABD_GROUPS)
        set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE ${zabd_group_size})
        # g++ warns of types in unnamed namespaces if they are used in an included file, as each file of a group is.
        target_compile_options(${target} PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
    endif()
endfunction()
