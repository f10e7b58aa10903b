zabd_folder(zabd_scaling LINK zabd_zab zabd_client)
