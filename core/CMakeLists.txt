zabd_folder(zabd_core LEVEL HOT LINK zabd_znode zabd_session zabd_zab)
