zabd_folder(zabd_scaling LINK zabd_ops)
