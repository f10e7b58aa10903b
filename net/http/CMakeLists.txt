zabd_folder(zabd_http LEVEL WARM LINK zabd_net fmt::fmt)
