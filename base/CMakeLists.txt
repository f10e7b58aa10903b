zabd_folder(zabd_base LINK Boost::headers OpenSSL::Crypto Threads::Threads)
