# The program zabd: the server with its admin endpoint.
zabd_folder(zabd_program LINK zabd_server zabd_admin CLI11::CLI11 nlohmann_json::nlohmann_json)

add_executable(zabd main.cpp)
# Of a template or inline function, the linker keeps the first copy. The path of a request must not get those of the
# directories that are optimized for size.
foreach(target core znode zab wire storage net server)
    target_link_libraries(zabd PRIVATE $<TARGET_OBJECTS:zabd_${target}>)
endforeach()
target_link_libraries(zabd PRIVATE zabd_program)
