#include "client/dialer.hpp"

#include "tests/catch.hpp"
#include "tests/waiting.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>

#include <exception>

namespace zabd::client::tests {

TEST_CASE("a dial ends with a channel that is up, or with a report unless the client is closed", "[client][dialer]") {
    boost::asio::io_context io;
    boost::asio::ip::tcp::acceptor port(io, boost::asio::ip::tcp::v4());
    port.bind({boost::asio::ip::address_v4::loopback(), 0});
    const Host host{"127.0.0.1", port.local_endpoint().port()};
    const Options options{.connect_timeout = waiting::kOutOfReach};
    Protocol protocol(options);
    const HostRotation rotation({host}, options, 1);
    ConnectionReport report(options, rotation);
    Dialer dialer(io.get_executor(), options, protocol, report);
    const auto dial = [&] {
        bool ended = false;
        boost::asio::co_spawn(io, dialer.dial(host, 0, nullptr),
                              [&](const std::exception_ptr&, const std::optional<Login>&) { ended = true; });
        io.restart();
        while (!ended) io.run_one();
        const bool was_up = dialer.up();
        dialer.hang_up();
        return was_up;
    };
    CHECK_FALSE(dial());
    CHECK(report.error() == "Connection refused");
    port.listen();
    CHECK(dial());
    protocol.close(nullptr, {});
    CHECK_FALSE(dial());

    Counters counters;
    report.add_counts(counters);
    CHECK(counters.connections == 1);
    CHECK(counters.connections_refused == 1);
}

}  // namespace zabd::client::tests
