zabd_folder(zabd_admin LEVEL COLD
    LINK zabd_server zabd_ops zabd_http zabd_contenders nlohmann_json::nlohmann_json prometheus-cpp::core re2::re2)
# Called for each audited write, and for each node of an export.
zabd_unit(zabd_admin hot audit/audit_log audit/audit_records json_text node_json node_values)
# The way of a read or a write of one node.
zabd_unit(zabd_admin requests LEVEL WARM auth/access auth/caller_credentials ask body dispatch preconditions read_gate reply router
    api/tree_reads waiting/*)
zabd_unit(zabd_admin api LEVEL COLD api/* locks/lock_claim caller_sessions owned/* client_info)

# Embeds the OpenAPI description as a C++ string.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS api/openapi.json)
file(READ api/openapi.json openapi_json)
file(CONFIGURE OUTPUT openapi_json.cpp CONTENT "#include \"admin/api/openapi_json.hpp\"\n
namespace zabd::admin {
std::string_view openapi_json() { return R\"openapi(@openapi_json@)openapi\"; }
}  // namespace zabd::admin\n" @ONLY)
set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/openapi_json.cpp PROPERTIES COMPILE_OPTIONS -Wno-overlength-strings)

# Embeds the files of the admin UI in the program, so that it needs no directory for them and UI and API always have
# the same version.
file(GLOB page_files RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/page CONFIGURE_DEPENDS
    page/*.html page/*.css page/*.js page/*.svg)
list(TRANSFORM page_files PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/page/ OUTPUT_VARIABLE page_paths)
string(REPLACE ";" "," page_names "${page_files}")
add_custom_command(OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/page_files.cpp
    COMMAND ${CMAKE_COMMAND} -D OUTPUT=${CMAKE_CURRENT_BINARY_DIR}/page_files.cpp
        -D DIRECTORY=${CMAKE_CURRENT_SOURCE_DIR}/page -D FILES=${page_names}
        -P ${CMAKE_CURRENT_SOURCE_DIR}/embed_page.cmake
    DEPENDS ${page_paths} embed_page.cmake VERBATIM)
# A target of its own: with a generated source, zabd_admin would be compiled only after all that it links.
add_library(zabd_page_files STATIC ${CMAKE_CURRENT_BINARY_DIR}/page_files.cpp ${CMAKE_CURRENT_BINARY_DIR}/openapi_json.cpp)
target_link_libraries(zabd_page_files PRIVATE zabd_options)
target_link_libraries(zabd_admin PRIVATE zabd_page_files)
