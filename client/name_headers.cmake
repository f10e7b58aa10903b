# Writes our headers to ${headers}, as users' programs include them. Runs at installation, and when a parent project is
# configured. ${boost_version} is that of the library, such as 1.81.0. Lists the originals in ${copied}.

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
set(copied "")
foreach(folder base wire client recipes client/testing)
    file(GLOB names RELATIVE "${root}" "${root}/${folder}/*.hpp")
    list(APPEND copied ${names})
    foreach(name ${names})
        file(READ "${root}/${name}" text)
        string(REGEX REPLACE "#include \"(base|wire|client|recipes)/" "#include \"zabd/\\1/" text "${text}")
        if(folder MATCHES "client|recipes")
            string(REPLACE "#pragma once\n" "#pragma once\n#include \"zabd/requirements.hpp\"\n" text "${text}")
        endif()
        string(REPLACE client/testing/ testing/ name ${name})
        zabd_write_if_changed("${headers}/${name}" "${text}")
    endforeach()
endforeach()

# Every include path that was ever installed keeps working: a header that has moved leaves a forwarding header.
function(zabd_forward_header old new)
    zabd_write_if_changed("${headers}/${old}.hpp" "#pragma once\n\n#include \"zabd/${new}.hpp\"\n")
endfunction()

foreach(name assert big_endian bytes ids recent_max result summary time)
    zabd_forward_header(wire/${name} base/${name})
endforeach()
zabd_forward_header(client/asked client/request_description)
zabd_forward_header(client/failure client/error)
zabd_forward_header(client/login client/sasl_login)
zabd_forward_header(client/next_event client/watch)
zabd_forward_header(client/rebalance client/host_rotation)
zabd_forward_header(client/recreate client/composed)
zabd_forward_header(client/request_frame client/request_maker)
zabd_forward_header(recipes/contest recipes/lock_queue)
zabd_forward_header(recipes/number_form recipes/counter)
zabd_forward_header(recipes/queue_claim recipes/queue)
zabd_forward_header(recipes/signal recipes/waiting)
zabd_forward_header(wire/election wire/election_packets)

# These types have also left their namespace.
zabd_write_if_changed("${headers}/wire/node_image.hpp" [[
#pragma once

#include "zabd/base/state_images.hpp"

namespace zabd::wire {
using zabd::AclId, zabd::AclImage, zabd::NodeImage, zabd::NodeRecord, zabd::SessionImage, zabd::StateImages;
}
]])
