zabd_folder(zabd_http COLD LINK zabd_net)
