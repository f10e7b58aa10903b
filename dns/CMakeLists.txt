zabd_folder(zabd_dns LINK zabd_asio)
