zabd_folder(zabd_past LINK zabd_backup zabd_client nlohmann_json::nlohmann_json)
