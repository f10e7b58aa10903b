zabd_folder(zabd_znode LINK zabd_wire Boost::headers deflate::deflate OpenSSL::Crypto)
