#include "client/dialer.hpp"

#include "tests/catch.hpp"
#include "tests/waiting.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>

#include <exception>

namespace zabd::client::tests {

TEST_CASE("a name is several servers if it has several addresses of one family", "[client][dialer]") {
    const auto servers_at = [](const std::vector<std::string>& addresses) {
        ResolvedHost name{{"zk"}, {}};
        for (const auto& address : addresses)
            name.found.endpoints.emplace_back(boost::asio::ip::make_address(address), 2181);
        return ConnectionString{.hosts = hosts_of(servers_of({name})), .chroot = ""}.servers();
    };
    CHECK(servers_at({}) == "zk:2181");
    CHECK(servers_at({"::1", "127.0.0.1"}) == "zk:2181");
    CHECK(servers_at({"10.0.0.1", "10.0.0.2"}) == "10.0.0.1:2181,10.0.0.2:2181");
    CHECK(servers_at({"fd00::1", "fd00::2", "10.0.0.1"}) == "[fd00::1]:2181,[fd00::2]:2181,10.0.0.1:2181");
}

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
