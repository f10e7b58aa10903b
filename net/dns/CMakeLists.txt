zabd_folder(zabd_dns COLD LINK zabd_asio)
