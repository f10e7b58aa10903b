zabd_folder(zabd_testing LINK zabd_client)
