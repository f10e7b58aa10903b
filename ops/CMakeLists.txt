zabd_folder(zabd_ops LEVEL COLD LINK zabd_backup zabd_contenders nlohmann_json::nlohmann_json)
