zabd_folder(zabd_tls LEVEL COLD LINK zabd_base zabd_asio zabd_dns OpenSSL::SSL)
# Requests pass through this file. It is no zabd_unit(), because the shared library needs all objects in one target.
if(ZABD_QUICK_BUILD AND NOT CMAKE_BUILD_TYPE STREQUAL Debug)
    set_source_files_properties(stream.cpp PROPERTIES COMPILE_OPTIONS -O2 SKIP_PRECOMPILE_HEADERS ON)
endif()
