zabd_folder(zabd_znode LEVEL HOT LINK zabd_wire Boost::headers deflate::deflate OpenSSL::Crypto)
