// Options::follow_members. Needs an ensemble of server 1, and in ZABD_JOINING the lines of two servers that may join.
#include "tests/client/support.hpp"

#include <cstdlib>
#include <set>
#include <vector>

using namespace zabd::client;
using namespace zabd::client::tests;

TEST_CASE("clients spread over new members and leave removed ones, without a failed write", "[.][members]") {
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
        co_await clients.front().reconfig(shrink);
        co_await are_on(2, false);
        over = true;
        auto ended = eventually([&] { return writing == 0; });
        co_await std::move(ended);
        CHECK(failed == 0);
        for (const auto& client : clients) CHECK(client.counters().sessions_lost == 0);
    });
}
