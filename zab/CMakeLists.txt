zabd_folder(zabd_zab LEVEL HOT LINK zabd_wire Boost::headers)
