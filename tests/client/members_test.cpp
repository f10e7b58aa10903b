// Options::follow_members. Needs an ensemble of server 1, and in ZABD_JOINING the lines of two servers that may join.
#include "tests/client/support.hpp"

#include <algorithm>
#include <cstdlib>
#include <set>
#include <utility>
#include <vector>

using namespace zabd::client;
using namespace zabd::client::tests;

TEST_CASE("clients spread over new members and move off removed ones, which alone fail a write", "[.][members]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        // Each move takes up to a quarter of the timeout.
        const Options options{.session_timeout = 8s, .follow_members = true};
        std::vector<Client> clients;
        while (clients.size() < 50) {
            auto client = co_await site.connect(options);
            clients.push_back(std::move(client));
        }
        std::size_t writing = clients.size(), failed = 0;
        bool over = false;
        std::function<void(Client&)> write = [&](Client& client) {
            client.set("/", "x", [&](boost::system::error_code error, auto) {
                failed += error ? 1 : 0;
                over ? void(--writing) : write(client);
            });
        };
        for (auto& client : clients) write(client);
        const auto are_on = [&](std::size_t count, bool first_too) {
            return eventually([&, count, first_too] {
                std::set<std::string> servers;
                for (const auto& client : clients) servers.insert(client.server());
                return !servers.contains("") && servers.size() == count &&
                       servers.contains(server_address()) == first_too;
            });
        };

        const Reconfig grow{.joining = std::getenv("ZABD_JOINING")}, shrink{.leaving = "1"};
        co_await clients.front().reconfig(grow);
        co_await are_on(3, true);
        CHECK(failed == 0);
        const auto stays = std::ranges::find_if(clients, [](auto& one) { return one.server() != server_address(); });
        const auto at_removed = std::ranges::count(clients, server_address(), &Client::server);
        co_await stays->reconfig(shrink);
        co_await are_on(2, false);
        over = true;
        auto ended = eventually([&] { return writing == 0; });
        co_await std::move(ended);
        CHECK(std::cmp_less_equal(failed, at_removed));
        for (const auto& client : clients) CHECK(client.counters().sessions_lost == 0);
    });
}
