zabd_folder(zabd_testing LEVEL COLD LINK zabd_client)
