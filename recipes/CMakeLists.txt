# The lock, subtrees, and the parsers of the recipes' node names: all that the server uses.
set(lock_sources attempts.cpp contenders.cpp grant.cpp grant_monitor.cpp lock.cpp lock_algorithm.cpp lock_queue.cpp
    own_node.cpp paths.cpp queue_entries.cpp read_together.cpp sequence_reset.cpp waiting.cpp within.cpp
    subtree/batches.cpp subtree/child_list.cpp subtree/look_up.cpp subtree/old_children.cpp subtree/removal.cpp
    subtree/snapshot.cpp subtree/transaction.cpp subtree/walk.cpp)
add_library(zabd_contenders STATIC ${lock_sources})
target_link_libraries(zabd_contenders PUBLIC zabd_client)
zabd_group_files(zabd_contenders)
zabd_optimize(zabd_contenders COLD)

zabd_folder(zabd_recipes LEVEL COLD EXCEPT ${lock_sources} LINK zabd_contenders)
target_link_libraries(zabd_recipes PRIVATE $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
