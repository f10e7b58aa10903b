zabd_folder(zabd_backup LEVEL WARM LINK zabd_core zabd_store fmt::fmt)
