zabd_folder(zabd_past LINK zabd_backup zabd_subtree)
