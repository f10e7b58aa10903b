zabd_folder(zabd_http LEVEL COLD LINK zabd_net)
