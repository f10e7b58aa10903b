#include "net/byte_stream.hpp"

#include "base/system/descriptor.hpp"
#include "tests/catch.hpp"

#include <boost/asio/error.hpp>
#include <sys/socket.h>

#include <array>

TEST_CASE("a stream tells no bytes yet from the end, and leaves a detached socket alone", "[net][stream]") {
    std::array<int, 2> ends{};
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()) == 0);
    const zabd::Descriptor first(ends[0]), second(ends[1]);
    zabd::net::ByteStream ours(first.get()), theirs(second.get());
    std::array<char, 8> buffer{};
    boost::system::error_code error;

    CHECK(ours.read_some(buffer, error) == 0);
    CHECK(error == boost::asio::error::would_block);
    CHECK(theirs.write_some("abc", error) == 3);
    CHECK_FALSE(error);
    CHECK(theirs.finish_sending());
    CHECK(ours.read_some(buffer, error) == 3);
    CHECK(ours.read_some(buffer, error) == 0);
    CHECK(error == boost::asio::error::eof);

    ours.detach();
    CHECK(ours.write_some("abc", error) == 0);
    CHECK(error == boost::asio::error::bad_descriptor);
}
