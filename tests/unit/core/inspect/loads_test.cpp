#include "core/inspect/loads.hpp"

#include "tests/catch.hpp"
#include "tests/unit/core/server.hpp"

#include <algorithm>
#include <random>

using namespace zabd;
using namespace zabd::core;
using namespace zabd::core::test;
using wire::ErrorCode;
using wire::OpCode;

namespace {

void read_once(Server& server, const Server::Session& session, OpCode op, std::string_view path) {
    server.ask(session, 3, op, wire::ReadRequest{path, false});
    server.next_reply(session);
}

PathLoad load_at(Server& server, std::string_view path) {
    const auto paths = server.core().inspect().path_loads().paths;
    const auto found = std::ranges::find(paths, path, &PathLoad::path);
    REQUIRE(found != paths.end());
    return *found;
}

}  // namespace

TEST_CASE("the paths used most are known, of however many", "[core][inspect]") {
    Server server;
    const auto session = server.connect(40'000);
    REQUIRE(server.create(session, "/hot", {}, "12345678") == ErrorCode::kOk);
    std::mt19937 random(3);
    for (int i = 0; i < 60'000; ++i) {
        const bool hot = random() % 4 == 0;
        const auto path = hot ? "/hot" : "/cold" + std::to_string(random() % 5000);
        server.ask(session, 3, OpCode::kGetData, wire::ReadRequest{path, false});
        server.next_reply(session);
    }
    const auto top = server.core().inspect().path_loads().paths;
    REQUIRE_FALSE(top.empty());
    CHECK(top.size() <= Loads::kPathsMax);
    CHECK(top.front().path == "/hot");
    CHECK(top.front().reads > 10'000);
    CHECK(top.front().reads < 20'000);
    CHECK(top.front().writes == 1);
    CHECK(top.front().bytes ==
          top.front().reads * 8 + wire::encoded(Server::create_request("/hot", {}, "12345678")).size());
}

TEST_CASE("a rare large listing is counted in full among many small reads", "[core][inspect]") {
    Server server;
    const auto lister = server.connect();
    const auto reader = server.connect();
    REQUIRE(server.create(lister, "/wide") == ErrorCode::kOk);
    for (int n = 0; n < 200; ++n)
        REQUIRE(server.create(lister, "/wide/" + std::string(1000, 'x') + std::to_string(1000 + n)) == ErrorCode::kOk);
    for (int round = 0; round < 10; ++round) {
        for (int n = 0; n < 500; ++n)
            read_once(server, reader, OpCode::kExists, "/c" + std::to_string(round * 500 + n));
        read_once(server, lister, OpCode::kGetChildren, "/wide");
    }
    const auto wide = load_at(server, "/wide");
    CHECK(wide.reads == 10);
    CHECK(wide.bytes / wide.reads / 200 == 4 + 1004);
    CHECK_FALSE(server.core().inspect().path_loads().complete);

    const auto period = server.core().inspect().client_loads()[1];
    const auto cost = [](const ClientLoad& load) { return load.usage.cost; };
    const auto requests = [](const ClientLoad& load) { return load.usage.requests; };
    CHECK(std::ranges::max(period.clients, {}, cost).session == lister.id);
    CHECK(std::ranges::max(period.clients, {}, requests).session == reader.id);
}

TEST_CASE("each path of a multi is charged with its own operation", "[core][inspect]") {
    Server server;
    const auto session = server.connect();
    const std::string large(50'000, 'x');
    auto frame = wire::encoded(wire::RequestHeader{1, OpCode::kMulti});
    for (const auto& [path, data] : {std::pair<std::string_view, std::string_view>{"/small", "x"}, {"/large", large}})
        frame += wire::encoded(wire::MultiHeader{OpCode::kCreate, false, ErrorCode::kOk}) +
                 wire::encoded(Server::create_request(path, {}, data));
    server.send(session.connection, frame + wire::encoded(wire::kMultiEnd));
    CHECK(load_at(server, "/small").writes == 1);
    CHECK(load_at(server, "/small").bytes < 100);
    CHECK(load_at(server, "/large").bytes / 100 == 500);
}

TEST_CASE("the load of a client that has left stays in its period", "[core][inspect]") {
    Server server;
    const auto session = server.connect(40'000);
    for (int n = 0; n < 7; ++n) read_once(server, session, OpCode::kExists, "/");
    server.disconnect(session.connection);
    const auto begin = server.core().inspect().client_loads()[1].begin;
    server.advance(Millis(kLoadPeriodMs));
    const auto [before, now] = server.core().inspect().client_loads();
    CHECK(before.begin == begin);
    REQUIRE(before.clients.size() == 1);
    CHECK(before.clients[0].address == "127.0.0.1");
    CHECK(before.clients[0].usage.requests == 7);
    CHECK(before.total.requests == 7);
    CHECK(now.clients.empty());
}

TEST_CASE("large multis are counted in full among many small reads", "[core][inspect]") {
    const auto operations = GENERATE(1, 400);
    Server server;
    const auto writer = server.connect(), reader = server.connect();
    for (int n = 0; n < 2000; ++n) read_once(server, reader, OpCode::kExists, "/");
    const std::string data(40'000 / operations, 'x');
    auto frame = wire::encoded(wire::RequestHeader{1, OpCode::kMulti});
    for (int n = 0; n < operations; ++n)
        frame +=
            wire::encoded(wire::MultiHeader{OpCode::kSetData}) + wire::encoded(wire::SetDataRequest{"/", data, -1});
    frame += wire::encoded(wire::kMultiEnd);
    for (int n = 0; n < 10; ++n) server.send(writer.connection, frame);

    const auto clients = server.core().inspect().client_loads()[1].clients;
    const auto load = std::ranges::find(clients, writer.id, &ClientLoad::session);
    REQUIRE(load != clients.end());
    CHECK(load->usage.bytes == 10 * std::ssize(frame));
    CHECK(load_at(server, "/").bytes > 8 * 40'000);
    CHECK(load_at(server, "/").bytes < 12 * frame.size());
}

TEST_CASE("a small lookup passes the slices that wait for the processor", "[core][inspect]") {
    auto options = default_options();
    options.work_per_step = 200;
    Server server(options);
    server.set_runs_deferred(false);
    for (int n = 0; n < 50; ++n) server.look_up(WalkQuery{.below = "/", .deep = true});
    const auto answered = server.lookups().size();
    REQUIRE(answered < 10);
    server.look_up(NodeQuery{"/"}, "10.0.0.1");
    server.set_runs_deferred(true);
    REQUIRE(server.lookups().size() == 51);
    CHECK(std::holds_alternative<NodeAnswer>(server.lookups()[answered]));
    CHECK(server.core().inspect().client_loads()[1].clients.size() == 2);
}
