#include "net/byte_stream.hpp"

#include "base/assert.hpp"

#include <boost/asio/error.hpp>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>
#include <utility>

namespace zabd::net {
namespace {

std::size_t transferred(ssize_t result, ByteStream::ErrorCode& error) {
    if (result < 0) {
        error.assign(errno, boost::system::system_category());
        return 0;
    }
    error.clear();
    return static_cast<std::size_t>(result);
}

}  // namespace

ByteStream::ByteStream(int descriptor, std::shared_ptr<tls::Stream> tls) : descriptor_(descriptor) {
    const int on = 1;
    ::setsockopt(descriptor_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    encrypt(std::move(tls));
}

void ByteStream::encrypt(std::shared_ptr<tls::Stream> stream) {
    tls_ = std::move(stream);
    if (tls_) tls_->attach(descriptor_);
}

void ByteStream::detach() {
    if (tls_) tls_->detach(descriptor_);
    descriptor_ = -1;
}

std::size_t ByteStream::read_some(std::span<char> buffer, ErrorCode& error) {
    ZABD_ASSERT(!buffer.empty());  // else 0 bytes would not mean the end
    if (tls_) return tls_->read_some(buffer, error);
    const auto size = transferred(::recv(descriptor_, buffer.data(), buffer.size(), MSG_DONTWAIT), error);
    if (size == 0 && !error) error = boost::asio::error::eof;
    return size;
}

std::size_t ByteStream::write_some(std::string_view bytes, ErrorCode& error) {
    if (tls_) return tls_->write_some(bytes, error);
    return transferred(::send(descriptor_, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL), error);
}

bool ByteStream::finish_sending() {
    if (tls_) tls_->finish();
    return ::shutdown(descriptor_, SHUT_WR) == 0;
}

}  // namespace zabd::net
