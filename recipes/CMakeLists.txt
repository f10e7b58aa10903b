# Only the parsing of node names. Link lines for earlier releases name this library.
set(names contenders.cpp queue_entries.cpp)
add_library(zabd_contenders STATIC ${names})
target_link_libraries(zabd_contenders PUBLIC $<BUILD_INTERFACE:zabd_options> zabd_wire)

zabd_folder(zabd_recipes EXCEPT ${names} LINK zabd_contenders zabd_client)
target_link_libraries(zabd_recipes PRIVATE $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
