zabd_folder(zabd_session LINK zabd_wire Boost::headers)
target_link_libraries(zabd_session PRIVATE OpenSSL::Crypto)
