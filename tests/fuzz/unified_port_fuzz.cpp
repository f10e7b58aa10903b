// Any bytes as the first of a connection to a port that serves TLS and plain clients. A plain client loses no byte, and
// is never taken for TLS if its first frame could be valid; a handshake of such bytes ends, and fails.
#include "base/assert.hpp"
#include "base/system/descriptor.hpp"
#include "net/tls/context.hpp"
#include "net/tls/first_byte.hpp"
#include "net/tls/stream.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace zabd;
    static const auto kContext = tls::Context::open({}).value();
    if (size == 0 || size > 16 << 10) return 0;
    int ends[2];
    ZABD_ASSERT(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) == 0);
    const Descriptor server(ends[0]);
    ZABD_ASSERT(::write(Descriptor(ends[1]).get(), data, size) == static_cast<ssize_t>(size));  // and closes
    if (tls::first_byte(server.get()) == tls::FirstByte::kOther) {
        std::string left(size, '\0');
        ZABD_ASSERT(::read(server.get(), left.data(), size) == static_cast<ssize_t>(size));
        return 0;
    }
    ZABD_ASSERT(data[0] != 0 && data[0] < 'a');
    tls::Stream stream(kContext, server.get(), tls::Stream::Side::kServer, {});
    ZABD_ASSERT(stream.handshake() == tls::Stream::Progress::kFailed);
    return 0;
}
