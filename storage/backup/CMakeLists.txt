zabd_folder(zabd_backup LINK zabd_core zabd_storage fmt::fmt)
