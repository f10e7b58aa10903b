zabd_folder(zabd_dns LEVEL COLD LINK zabd_asio)
