zabd_folder(zabd_store LEVEL COLD LINK zabd_storage re2::re2)
