#include "client/connect_race.hpp"

#include "client/client.hpp"
#include "tests/catch.hpp"
#include "tests/waiting.hpp"

#include <boost/asio/io_context.hpp>

#include <set>

namespace zabd::client::tests {
namespace {

/// Ports that never answer. No timeout of the client is within reach, so only a race gets it past one of them.
struct RacedPorts {
    using tcp = boost::asio::ip::tcp;

    std::string down() {
        auto& port = ports.emplace_back(io, tcp::v4());
        port.bind({boost::asio::ip::address_v4::loopback(), 0});
        return text_of(Host{"127.0.0.1", port.local_endpoint().port()});
    }
    std::string near() {
        auto address = down();
        ports.back().listen();
        return address;
    }
    /// Infinitely far: its backlog is full, so the kernel drops each SYN.
    std::string far() {
        auto address = down();
        ports.back().listen(0);
        fillers.emplace_back(io).connect(ports.back().local_endpoint());
        ports.back().wait(tcp::acceptor::wait_read);
        return address;
    }

    /// The server of the client's nth connection.
    std::string server_of(const Client& client, std::uint64_t nth) {
        while (client.counters().connections < nth) REQUIRE(io.run_one_for(waiting::kTimeMax) == 1);
        return client.server();
    }

    boost::asio::io_context io;
    std::deque<tcp::acceptor> ports;
    std::deque<tcp::socket> fillers;
    Options options{.session_timeout = waiting::kOutOfReach,
                    .connect_timeout = waiting::kOutOfReach,
                    .shuffle_hosts = false,
                    .prefer_near = true};
};

}  // namespace

TEST_CASE_METHOD(RacedPorts, "a near server wins against those that are far or down", "[client][race]") {
    const auto winner = near();
    const Client client(io.get_executor(), far() + "," + down() + "," + winner + "," + far(), options);
    CHECK(server_of(client, 1) == winner);

    ports.front().non_blocking(true);
    ports.front().wait(tcp::acceptor::wait_read);
    const auto only = ports.front().accept();
    CHECK_THROWS(ports.front().accept());
}

TEST_CASE_METHOD(RacedPorts, "clients spread over equally near servers", "[client][race]") {
    options.shuffle_hosts = true;
    const auto one = near(), other = near(), servers = far() + "," + one + "," + other;
    std::set<std::string> chosen;
    for (int i = 0; i < 60 && chosen.size() < 2; ++i)
        chosen.insert(server_of(Client(io.get_executor(), servers, options), 1));
    CHECK(chosen == std::set{one, other});
}

TEST_CASE_METHOD(RacedPorts, "a near server that hangs is left before the timeout", "[client][race]") {
    const auto hanging = near(), next = near();
    const Client client(io.get_executor(), hanging + "," + far() + "," + next, options);
    CHECK(server_of(client, 1) == hanging);
    CHECK(server_of(client, 2) == next);
}

TEST_CASE_METHOD(RacedPorts, "a client that ends during a race leaves no work behind", "[client][race]") {
    {
        const Client client(io.get_executor(), far() + "," + far(), options);
        for (int steps = GENERATE(range(0, 30)); steps > 0; --steps) io.run_one_for(Millis(1));
    }
    io.run_for(waiting::kTimeMax);
    CHECK(io.stopped());
}

}  // namespace zabd::client::tests
