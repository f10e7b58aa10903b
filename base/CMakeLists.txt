zabd_folder(zabd_base LINK Threads::Threads)
