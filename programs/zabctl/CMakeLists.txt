zabd_import_library(edit::edit edit histedit.h)

zabd_folder(zabd_zabctl LEVEL COLD
    LINK zabd_ops zabd_recipes CLI11::CLI11 fmt::fmt nlohmann_json::nlohmann_json OpenSSL::Crypto edit::edit)
set_source_files_properties(version.cpp PROPERTIES COMPILE_DEFINITIONS "ZABD_VERSION=\"${PROJECT_VERSION}\""
    SKIP_PRECOMPILE_HEADERS ON)

add_executable(zabctl $<TARGET_OBJECTS:zabd_zabctl>)        # with main.cpp, so that CLI11 is compiled once
target_link_libraries(zabctl PRIVATE zabd_zabctl)
set_target_properties(zabctl PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/zabctl)      # scripts expect it there
