# Writes the public headers and what they include to ${headers}, as users' programs include them. Runs at installation, and
# when a parent project is configured. ${boost_version} is that of the library, such as 1.81.0. Lists the originals in ${copied}.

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
cmake_path(GET CMAKE_CURRENT_LIST_DIR PARENT_PATH root)
file(STRINGS "${CMAKE_CURRENT_LIST_DIR}/public_headers.txt" wanted REGEX "^[a-z]")
set(copied "")
while(wanted)
    list(POP_FRONT wanted name)
    list(APPEND copied ${name})
    file(READ "${root}/${name}" text)
    string(REGEX MATCHALL "#include \"[^\"]+" included "${text}")
    list(TRANSFORM included REPLACE "#include \"" "")
    list(APPEND wanted ${included})
    list(REMOVE_ITEM wanted ${copied})

    string(REPLACE "#include \"" "#include \"zabd/" text "${text}")
    string(REPLACE recipes/simple/ "" name ${name})
    string(REPLACE client/testing/ testing/ name ${name})
    if(name MATCHES "^(client|recipes|testing)/")
        string(REPLACE "#pragma once\n" "#pragma once\n#include \"zabd/requirements.hpp\"\n" text "${text}")
    endif()
    zabd_write_if_changed("${headers}/${name}" "${text}")
    list(APPEND CMAKE_INSTALL_MANIFEST_FILES "${headers}/${name}")
endwhile()
