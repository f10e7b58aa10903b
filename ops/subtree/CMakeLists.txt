zabd_folder(zabd_subtree LINK zabd_znode zabd_client fmt::fmt nlohmann_json::nlohmann_json)
