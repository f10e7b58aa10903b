zabd_folder(zabd_ops COLD LINK zabd_backup zabd_contenders nlohmann_json::nlohmann_json)
