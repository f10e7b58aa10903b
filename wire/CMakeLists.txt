zabd_folder(zabd_wire LEVEL HOT LINK zabd_base)
