zabd_folder(zabd_storage LINK zabd_wire isal::isal LMDB::lmdb Snappy::snappy ZLIB::ZLIB Threads::Threads)
