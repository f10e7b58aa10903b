zabd_folder(zabd_client LEVEL WARM LINK zabd_wire zabd_asio zabd_dns zabd_tls zabd_sasl)
