zabd_folder(zabd_ops LINK zabd_zab zabd_client)
