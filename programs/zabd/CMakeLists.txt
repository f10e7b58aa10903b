# The program zabd: the server with its admin endpoint, and the subcommands.
zabd_folder(zabd_programs LEVEL COLD EXCEPT main.cpp LINK zabd_server zabd_admin zabd_setup CLI11::CLI11)

add_executable(zabd main.cpp)
target_link_libraries(zabd PRIVATE zabd_programs)
zabd_use_headers(zabd zabd_cold)
zabd_link_first(zabd core znode zab wire storage net server session base asio admin_hot http admin_requests backup client)
set_target_properties(zabd PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/zabd)      # scripts expect it there
