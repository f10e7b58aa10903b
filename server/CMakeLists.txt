zabd_folder(zabd_server LINK zabd_core zabd_storage zabd_backup zabd_net spdlog::spdlog fmt::fmt re2::re2
    nlohmann_json::nlohmann_json)

if(NOT ZABD_SANITIZE)       # see allocator.hpp
    zabd_import_library(jemalloc::jemalloc jemalloc jemalloc/jemalloc.h)
    target_link_libraries(zabd_server PUBLIC jemalloc::jemalloc)
    set_source_files_properties(allocator.cpp PROPERTIES COMPILE_DEFINITIONS ZABD_JEMALLOC)
endif()

# What `zabd --version` prints. The commit is empty in a source archive, also one inside another repository.
execute_process(COMMAND git --git-dir=${PROJECT_SOURCE_DIR}/.git rev-parse --short=12 HEAD
    OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET RESULT_VARIABLE failed)
if(failed)
    set(commit "")
endif()
string(TIMESTAMP built_on "%Y-%m-%d %H:%M UTC" UTC)
set_source_files_properties(version.cpp PROPERTIES COMPILE_DEFINITIONS
    "ZABD_VERSION=\"${PROJECT_VERSION}\";ZABD_COMMIT=\"${commit}\";ZABD_BUILT_ON=\"${built_on}\"")
