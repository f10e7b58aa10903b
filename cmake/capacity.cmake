# Fits the build into the machine. Sets zabd_processors, zabd_compilers, and zabd_group_size (unity.cmake).
#
# One compiler or linker for each processor, as far as the memory goes. The fastest build takes 3 GiB for each: it compiles
# whole directories, and g++ does not collect its garbage below 1 GiB, which saves a fifth of its time. A slower one takes half.
execute_process(COMMAND ${PROJECT_SOURCE_DIR}/scripts/capacity OUTPUT_VARIABLE capacity COMMAND_ERROR_IS_FATAL ANY)
separate_arguments(capacity UNIX_COMMAND "${capacity}")
list(POP_FRONT capacity zabd_processors memory_mib)
if(ZABD_MEMORY_MIB)
    set(memory_mib ${ZABD_MEMORY_MIB})
endif()
if(memory_mib GREATER_EQUAL 6144)
    math(EXPR zabd_compilers "${memory_mib} / 3072")
    set(zabd_group_size -1)       # all files
    set(garbage_collection --param=ggc-min-heapsize=1048576)
else()
    math(EXPR zabd_compilers "${memory_mib} / 1536")
    set(zabd_group_size 12)
    set(garbage_collection --param=ggc-min-expand=30)
endif()
if(zabd_compilers GREATER zabd_processors)
    set(zabd_compilers ${zabd_processors})
elseif(zabd_compilers EQUAL 0)
    set(zabd_compilers 1)
endif()
set_property(GLOBAL APPEND PROPERTY JOB_POOLS compilers=${zabd_compilers})
set(CMAKE_JOB_POOL_COMPILE compilers)
set(CMAKE_JOB_POOL_LINK compilers)
target_compile_options(zabd_options INTERFACE $<$<CXX_COMPILER_ID:GNU>:${garbage_collection}>)
