# The builds with ZABD_SANITIZE, and the instrumentation for fuzzing.

if(NOT ZABD_SANITIZE)
    return()
endif()

target_compile_options(zabd_options INTERFACE
    -fsanitize=${ZABD_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer
    # Its guards multiply the paths that the optimizer sees, which then warns of some that nobody can take.
    $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>
    # Asio has fences, which the thread sanitizer does not know; nothing of ours relies on them.
    $<$<CXX_COMPILER_ID:GNU>:-Wno-tsan>)
target_link_options(zabd_options INTERFACE -fsanitize=${ZABD_SANITIZE})

# Optimizing these takes longer than all that the tests do with them.
foreach(target client net server)
    zabd_optimize(zabd_${target} COLD)
endforeach()
foreach(target asio sasl simple)
    target_compile_options(zabd_${target} PRIVATE -O0)
endforeach()

if(ZABD_FUZZ)
    target_compile_options(zabd_options INTERFACE -fsanitize=fuzzer-no-link)
    get_directory_property(folders SUBDIRECTORIES)
    foreach(folder ${folders})
        set_property(DIRECTORY ${folder} PROPERTY EXCLUDE_FROM_ALL ON)
    endforeach()
endif()

# Short fuzzing uses the sanitizer build, and needs to know which branches were taken. ZABD_FUZZ also traces
# comparisons, which finds more, but would slow down the unit tests.
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang AND ZABD_SANITIZE MATCHES address AND NOT ZABD_FUZZ)
    set(zabd_sanitizes_briefly ON)      # the builds with g++ leave out nothing
    set_target_properties(zabctl zabd_zabctl PROPERTIES EXCLUDE_FROM_ALL ON)
    # These guard every use of a pointer, and are slow to compile. The address sanitizer finds most of what they do.
    target_compile_options(zabd_options INTERFACE -fno-sanitize=null,alignment,vptr)
    set(zabd_branch_counters -fsanitize-coverage=inline-8bit-counters,pc-table)
    foreach(target backup base core http net sasl server session storage tls wire zab znode)
        target_compile_options(zabd_${target} PRIVATE ${zabd_branch_counters})
    endforeach()
endif()
