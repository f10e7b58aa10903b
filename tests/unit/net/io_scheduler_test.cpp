// What may happen while an I/O thread has a socket. client_server_test.cpp runs its cases with threads too.
#include "net/client_server.hpp"
#include "tests/catch.hpp"
#include "tests/unit/net/loopback.hpp"

#include <array>
#include <optional>

using namespace zabd;
using namespace zabd::net;

TEST_CASE("replies that are queued during a write follow it, and the close follows them", "[net][io]") {
    Loopback loop({}, 4);
    auto client = loop.open();
    std::string all;
    for (int i = 0; i < 2000; ++i) {
        const auto reply = std::to_string(i) + std::string(i * 3, '.');
        all += reply;
        loop.server.send(loop.recorder.last, reply);
        loop.server.flush();
        if (i % 7 == 0) loop.io.poll();
    }
    loop.server.close_after_send(loop.recorder.last);
    CHECK((loop.read_to_end(client) == all));
    CHECK(loop.until([&] { return loop.server.queued_bytes_total() == 0; }));
    CHECK(loop.server.stats().transfers_offloaded != 0);
}

TEST_CASE("a connection that always has output is read all the same", "[net][io]") {
    Loopback loop;
    auto client = loop.open();
    loop.recorder.at_turn_end = [&] { loop.server.send(loop.recorder.last, "event"); };
    loop.server.send(loop.recorder.last, "event");
    loop.server.flush();
    loop.write(client, framed("ping"));
    std::string received;
    CHECK(loop.until([&] { return Loopback::read_some(client, received) && loop.latest().frames.size() == 1; }));
}

TEST_CASE("a pause during a read loses no byte, and gets the socket back", "[net][io]") {
    Loopback loop({}, 4);
    auto client = loop.open();
    const auto part = framed("second").substr(0, 6);
    loop.write(client, framed("first") + part);
    REQUIRE(loop.until([&] { return loop.server.has_io_in_flight(); }));
    const auto listening = loop.server.pause();
    REQUIRE(loop.until([&] { return !loop.server.has_io_in_flight(); }));
    CHECK(loop.latest().frames == std::vector<std::string>{"first"});

    loop.server.send(loop.recorder.last, "written");
    loop.server.flush();
    loop.server.send(loop.recorder.last, "unsent");
    const auto image = loop.server.release_image(loop.recorder.last);
    REQUIRE(image);
    CHECK(image->received == part);
    CHECK(image->unsent == "unsent");
}

TEST_CASE("peers are not closed for bytes that only wait for a thread", "[net][io]") {
    Loopback loop({.write_bytes_total_max = 1000});
    std::array clients{loop.open(), loop.open()};
    const std::string reply(2000, 'r');
    for (const auto& [id, seen] : loop.recorder.seen) loop.server.send(id, reply);
    for (auto& client : clients) CHECK(loop.read(client, reply.size()) == reply);
    CHECK(loop.server.connection_count() == 2);
}

TEST_CASE("a server may go while a thread has its socket", "[net][io]") {
    asio::io_context io{1};
    Recorder recorder;
    std::optional<ClientServer> server(std::in_place, io, with_threads(patient({}), 4), recorder);
    REQUIRE(server->listen("127.0.0.1", 0));
    tcp::socket client{io};
    client.connect({asio::ip::make_address("127.0.0.1"), server->port()});
    asio::write(client, asio::buffer(framed("hello")));
    REQUIRE(waiting::run_until(io, [&] { return server->has_io_in_flight(); }));
    server.reset();
    std::string received;
    CHECK_FALSE(Loopback::read_some(client, received));
    io.poll();
    CHECK(recorder.seen.begin()->second.frames.empty());
}
