zabd_folder(zabd_zab LINK zabd_wire Boost::headers)
