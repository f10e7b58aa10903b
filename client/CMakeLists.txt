zabd_folder(zabd_client LINK zabd_wire zabd_asio zabd_dns zabd_tls zabd_sasl)
