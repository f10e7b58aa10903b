zabd_folder(zabd_config LEVEL COLD LINK zabd_core zabd_storage zabd_store zabd_net spdlog::spdlog fmt::fmt re2::re2)
