zabd_folder(zabd_tls LINK zabd_base zabd_asio zabd_dns OpenSSL::SSL)
