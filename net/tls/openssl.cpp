#include "net/tls/openssl.hpp"

#include <openssl/err.h>
#include <sys/socket.h>

namespace zabd::tls {
namespace {

constexpr int kDrainedFlag = 1 << 24;  // of a BIO, above those of OpenSSL
constexpr int kMoreWritesFlag = 1 << 25;

int send_without_signal(BIO* bio, const char* bytes, int size) {
    const auto socket = static_cast<int>(BIO_get_fd(bio, nullptr));
    const int flags = MSG_NOSIGNAL | (::BIO_test_flags(bio, kMoreWritesFlag) != 0 ? MSG_MORE : 0);
    const auto sent = static_cast<int>(::send(socket, bytes, static_cast<std::size_t>(size), flags));
    BIO_clear_retry_flags(bio);
    if (sent <= 0 && ::BIO_sock_should_retry(sent) != 0) BIO_set_retry_write(bio);
    return sent;
}

int read_from_next(BIO* bio, char* bytes, int size) {
    const int read = ::BIO_read(::BIO_next(bio), bytes, size);
    BIO_clear_retry_flags(bio);
    ::BIO_copy_next_retry(bio);
    (read < size ? ::BIO_set_flags : ::BIO_clear_flags)(bio, kDrainedFlag);
    return read;
}

long control_next(BIO* bio, int command, long number, void* pointer) {
    return ::BIO_ctrl(::BIO_next(bio), command, number, pointer);
}

/// A filter that writes by itself, and leaves all else to OpenSSL's socket after it.
const BIO_METHOD* make_sending_method() {
    auto* method = ::BIO_meth_new(::BIO_get_new_index() | BIO_TYPE_FILTER, "send without SIGPIPE");
    ::BIO_meth_set_ctrl(method, control_next);
    ::BIO_meth_set_read(method, read_from_next);
    ::BIO_meth_set_write(method, send_without_signal);
    return method;
}

}  // namespace

std::string content_of(BIO* bio) {
    char* bytes = nullptr;
    const auto size = BIO_get_mem_data(bio, &bytes);
    return {bytes, bytes + size};
}

Bio socket_bio(int socket) {
    static const auto* const kMethod = make_sending_method();
    return Bio(::BIO_push(::BIO_new(kMethod), ::BIO_new_socket(socket, BIO_NOCLOSE)));
}

bool test_and_clear_drained(BIO* socket) {
    const bool drained = ::BIO_test_flags(socket, kDrainedFlag) != 0;
    ::BIO_clear_flags(socket, kDrainedFlag);
    return drained;
}

void expect_more_writes(BIO* socket, bool more) {
    (more ? ::BIO_set_flags : ::BIO_clear_flags)(socket, kMoreWritesFlag);
}

std::string openssl_error() {
    const auto code = ::ERR_peek_error();  // the first one is the cause
    ::ERR_clear_error();
    const char* reason = ERR_SYSTEM_ERROR(code) ? nullptr : ::ERR_reason_error_string(code);
    return reason != nullptr ? reason : "the operating system refused it";
}

}  // namespace zabd::tls
