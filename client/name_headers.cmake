# Writes the headers of ${sources} to ${headers}, as users' programs include them. Runs at installation, where both are the
# same directory, and when a parent project is configured. ${boost_version} is that of the library, such as 1.81.0.

function(zabd_write_if_changed file text)        # what includes a header is compiled again when its time has changed
    if(EXISTS "${file}")
        file(READ "${file}" old)
    endif()
    if(NOT EXISTS "${file}" OR NOT text STREQUAL old)
        file(WRITE "${file}" "${text}")
    endif()
endfunction()

string(REGEX MATCH "^([0-9]+)\\.([0-9]+)" boost_release "${boost_version}")
math(EXPR boost_hundreds "${CMAKE_MATCH_1} * 1000 + ${CMAKE_MATCH_2}")
configure_file("${CMAKE_CURRENT_LIST_DIR}/requirements.hpp.in" "${headers}/requirements.hpp" @ONLY)

# Here our headers include each other as "client/types.hpp"; where users have files of their own, they must say whose.
foreach(folder base wire client recipes testing)
    file(GLOB names RELATIVE "${sources}" "${sources}/${folder}/*.hpp")
    foreach(name ${names})
        file(READ "${sources}/${name}" text)
        string(REGEX REPLACE "#include \"(base|wire|client|recipes|testing)/" "#include \"zabd/\\1/" text "${text}")
        if(folder MATCHES "client|recipes|testing" AND NOT text MATCHES "zabd/requirements")
            string(REPLACE "#pragma once\n" "#pragma once\n#include \"zabd/requirements.hpp\"\n" text "${text}")
        endif()
        zabd_write_if_changed("${headers}/${name}" "${text}")
    endforeach()
endforeach()

# These headers were once in wire/. Programs may still include them from there.
foreach(name assert big_endian bytes ids recent_max result summary time)
    zabd_write_if_changed("${headers}/wire/${name}.hpp" "#pragma once\n\n#include \"zabd/base/${name}.hpp\"\n")
endforeach()
