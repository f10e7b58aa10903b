zabd_import_library(edit::edit edit histedit.h)

zabd_folder(zabd_zabctl
    LINK zabd_scaling zabd_past zabd_client zabd_recipes
    CLI11::CLI11 fmt::fmt nlohmann_json::nlohmann_json OpenSSL::Crypto edit::edit)
target_compile_options(zabd_zabctl PUBLIC $<$<CONFIG:Release>:-Og>)   # builds faster; speed does not matter here
set_source_files_properties(version.cpp PROPERTIES COMPILE_DEFINITIONS "ZABD_VERSION=\"${PROJECT_VERSION}\"")

add_executable(zabctl main.cpp)
target_link_libraries(zabctl PRIVATE zabd_zabctl)
