# Compiles Asio's function bodies once instead of in every file that includes it. It is a target of its own because the
# C++ client needs nothing else from this directory.
add_library(zabd_asio STATIC asio_impl.cpp)
target_link_libraries(zabd_asio PUBLIC $<BUILD_INTERFACE:zabd_options> Boost::headers Threads::Threads)
target_compile_definitions(zabd_asio PUBLIC BOOST_ASIO_SEPARATE_COMPILATION)
# g++ 12 wrongly reports a mismatched new and delete for the frames of Asio's coroutines.
target_compile_options(zabd_asio PUBLIC $<BUILD_INTERFACE:$<$<CXX_COMPILER_ID:GNU>:-Wno-mismatched-new-delete>>)

zabd_folder(zabd_net EXCEPT asio_impl.cpp LINK zabd_wire zabd_dns zabd_tls zabd_sasl zabd_asio uring::uring)
# The header of liburing has macros with common names.
set_source_files_properties(socket_batch.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
