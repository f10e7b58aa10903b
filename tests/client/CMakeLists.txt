# The client library against a live server: tests/e2e/test_client.py starts the servers and runs both programs.

add_library(zabd_client_proxy OBJECT proxy.cpp)
target_link_libraries(zabd_client_proxy PUBLIC zabd_client)
zabd_use_headers(zabd_client_proxy zabd_test_headers)

file(GLOB sources CONFIGURE_DEPENDS *_test.cpp)
zabd_catch_program(zabd-client-tests ${sources} support.cpp LINK zabd_client_proxy zabd_testing)

add_executable(zabd-client-soak soak.cpp soak_model.cpp)
target_link_libraries(zabd-client-soak PRIVATE zabd_client_proxy zabd_client CLI11::CLI11 fmt::fmt)
zabd_use_headers(zabd-client-soak zabd_test_headers)
zabd_group_files(zabd-client-soak)
