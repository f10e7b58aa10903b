zabd_folder(zabd_server LINK zabd_config zabd_backup spdlog::spdlog nlohmann_json::nlohmann_json)
zabd_unit(zabd_server cold LEVEL COLD convert/* maintenance/* data/data_access data/restore
    system/* ensemble/dynamic_config_writer ensemble/reconfig_shell
    hot_restart/inherited_port hot_restart/pre* hot_restart/processes hot_restart/successor
    monitor/four_letter_words monitor/metric* monitor/refused_clients monitor/word_handler)

if(NOT ZABD_SANITIZE)       # see system/allocator.hpp
    zabd_import_library(jemalloc::jemalloc jemalloc jemalloc/jemalloc.h)
    target_link_libraries(zabd_server PUBLIC jemalloc::jemalloc)
    set_source_files_properties(system/allocator.cpp PROPERTIES COMPILE_DEFINITIONS ZABD_JEMALLOC)
endif()

# What `zabd --version` prints. The commit is empty in a source archive, also one inside another repository.
execute_process(COMMAND git --git-dir=${PROJECT_SOURCE_DIR}/.git rev-parse --short=12 HEAD
    OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET RESULT_VARIABLE failed)
if(failed)
    set(commit "")
endif()
if(NOT zabd_built_on_${commit})     # once for each commit: a new time would relink the server and most tests
    string(TIMESTAMP now "%Y-%m-%d %H:%M UTC" UTC)
    set(zabd_built_on_${commit} ${now} CACHE INTERNAL "")
endif()
set_source_files_properties(system/version.cpp PROPERTIES COMPILE_DEFINITIONS
    "ZABD_VERSION=\"${PROJECT_VERSION}\";ZABD_COMMIT=\"${commit}\";ZABD_BUILT_ON=\"${zabd_built_on_${commit}}\"")
