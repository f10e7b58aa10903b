zabd_folder(zabd_setup LEVEL COLD LINK zabd_server)

# The program contains the package's unit and example, so that `zabd join` works however it was installed.
set(debian ${PROJECT_SOURCE_DIR}/deploy/debian)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${debian}/zabd.service ${debian}/zoo.cfg)
file(READ ${debian}/zabd.service unit)
file(READ ${debian}/zoo.cfg example)
configure_file(packaged_files.cpp.in packaged_files.cpp @ONLY)
target_sources(zabd_setup PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/packaged_files.cpp)
