# Precompiled headers, which several targets share.

set(zabd_common_libraries zabd_asio fmt::fmt nlohmann_json::nlohmann_json)
set(zabd_common_headers
    <boost/asio/any_completion_handler.hpp> <boost/asio/as_tuple.hpp> <boost/asio/co_spawn.hpp>
    <boost/asio/io_context.hpp> <boost/asio/ip/tcp.hpp> <boost/asio/steady_timer.hpp> <boost/asio/use_awaitable.hpp>
    <boost/container/small_vector.hpp> <boost/unordered/unordered_flat_map.hpp> <fmt/format.h> <nlohmann/json.hpp>)

# zabd_precompile(<name> HEADERS <headers>... LINK <their libraries>... OPTIONS <options of the compiler>...)
# Precompiles these headers, and the usual ones of the standard library.
function(zabd_precompile name)
    cmake_parse_arguments(PARSE_ARGV 1 ARG "" "" "HEADERS;LINK;OPTIONS")
    file(CONFIGURE OUTPUT ${name}.cpp CONTENT "")
    add_library(${name} STATIC EXCLUDE_FROM_ALL ${CMAKE_CURRENT_BINARY_DIR}/${name}.cpp)
    target_link_libraries(${name} PUBLIC zabd_options ${ARG_LINK})
    target_compile_options(${name} PUBLIC ${ARG_OPTIONS})
    target_precompile_headers(${name} PRIVATE
        <algorithm> <charconv> <chrono> <deque> <expected> <filesystem> <fstream> <functional> <future> <map> <memory>
        <optional> <random> <ranges> <set> <span> <string> <unordered_map> <variant> <vector> ${ARG_HEADERS})
endfunction()

# Compiles the target with the headers and the options of a zabd_precompile().
function(zabd_use_headers target name)
    target_link_libraries(${target} PRIVATE $<BUILD_INTERFACE:${name}>)
    target_precompile_headers(${target} REUSE_FROM ${name})
endfunction()
