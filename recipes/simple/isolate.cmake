# Makes the one object of zabd::simple_static. Like the shared library, it shares only the names of exports.map with a program.
#
#     cmake -DLINK=<compiler;flags> -DNM=... -DOBJCOPY=... -DOBJECTS=... -DARCHIVES=... -DOUTPUT=... -P isolate.cmake
#
# All other symbols get a suffix and become local. Without the suffix, the linker would still merge our COMDAT groups with
# those of the program's Boost, and also the GNU unique symbols, which GNU objcopy leaves global.
cmake_minimum_required(VERSION 3.25)

list(GET OBJECTS 0 object)
file(READ ${object} magic LIMIT 4 HEX)
if(magic STREQUAL "4243c0de")       # LLVM bitcode: the parent project uses LTO
    list(APPEND LINK -flto -O2)
endif()
execute_process(COMMAND ${LINK} -w -r -nostdlib -o ${OUTPUT}.linked ${OBJECTS} -Wl,--start-group ${ARCHIVES} -Wl,--end-group
    COMMAND_ERROR_IS_FATAL ANY)

file(READ ${CMAKE_CURRENT_LIST_DIR}/exports.map exports)
string(REGEX MATCHALL "_Z[^;]+" exports "${exports}")
list(JOIN exports "|" exports)
string(REPLACE "*" ".*" exports "${exports}")

# The global symbols, and the local ones of C++: the group of a constructor or destructor is named by a local symbol.
execute_process(COMMAND ${NM} --defined-only --portability ${OUTPUT}.linked OUTPUT_VARIABLE names COMMAND_ERROR_IS_FATAL ANY)
string(REPLACE "\n" ";" names "${names}")
list(FILTER names INCLUDE REGEX "^_Z|^[^ ]+ [A-Zu] ")
list(TRANSFORM names REPLACE " .*" "")
list(FILTER names EXCLUDE REGEX "^(${exports})$")
list(REMOVE_DUPLICATES names)
list(TRANSFORM names REPLACE ".+" "\\0 \\0.zabd\n")
file(WRITE ${OUTPUT}.names ${names})

# Two steps, because GNU's and LLVM's objcopy rename and localize in different orders.
execute_process(COMMAND ${OBJCOPY} --redefine-syms=${OUTPUT}.names ${OUTPUT}.linked COMMAND_ERROR_IS_FATAL ANY)
execute_process(COMMAND ${OBJCOPY} --wildcard --localize-symbol=*.zabd ${OUTPUT}.linked ${OUTPUT} COMMAND_ERROR_IS_FATAL ANY)
file(REMOVE ${OUTPUT}.linked ${OUTPUT}.names)
