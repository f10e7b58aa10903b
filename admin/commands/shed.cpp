// The routes of ZooKeeper's command shed_connections, which makes a share of this server's clients move to other members.
#include "admin/ask.hpp"
#include "admin/body.hpp"
#include "admin/commands/commands.hpp"
#include "base/text.hpp"
#include "server/system/server_log.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

constexpr std::size_t kShedPerQuery = 500;

/// Those with a session, oldest first. A session over HTTP has no port, and could not move.
boost::asio::awaitable<std::vector<ConnectionId>> movable_connections(Services& services) {
    std::vector<ConnectionId> movable;
    for (auto from = ConnectionId::kNone;;) {
        auto query = [from](server::QueryContext& context) {
            return context.core().inspect().connections_page(from, kShedPerQuery);
        };
        const auto page = co_await ask(services.queries, std::move(query));
        for (const auto& one : page)
            if (one.session != SessionId::kNone && one.port != 0) movable.push_back(one.connection);
        if (page.size() < kShedPerQuery) co_return movable;
        from = ConnectionId{std::to_underlying(page.back().connection) + 1};
    }
}

boost::asio::awaitable<http::Response> shed_command(Services& services, Call call) {
    Body body(call.request.body);
    const auto percentage = body.number("percentage", 0, 100);
    body.finish();
    if (!percentage) throw BadRequest{"percentage is missing"};
    const auto movable = co_await movable_connections(services);
    const auto count = (movable.size() * static_cast<std::size_t>(*percentage) + 50) / 100;
    server::log_info("user={} address={} sheds {} of {} connections", printable(call.caller.user),
                     call.request.remote_address, count, movable.size());
    for (std::size_t done = 0; done < count;) {
        // At even distances, because the clients of one application tend to connect together.
        std::vector<ConnectionId> some(std::min(count - done, kShedPerQuery));
        for (auto& connection : some) connection = movable[done++ * movable.size() / count];
        auto query = [some = std::move(some)](server::CommandContext& context) {
            for (const auto connection : some) context.disconnect(connection);
            return true;
        };
        co_await ask(services.queries, std::move(query));
    }
    CommandResult result;
    result.fields["connections_shed"] = count;
    result.fields["percentage_requested"] = *percentage;
    co_return command_reply(std::move(result), "shed_connections", 200);
}

}  // namespace

void add_shed_routes(Router& router, Services& services) {
    for (const auto* name : {"/shed_connections", "/shed"})
        router.add({"POST", services.config.admin.command_url + name, AccessRole::kOperator,
                    [&services](Call call) { return shed_command(services, std::move(call)); }});
}

}  // namespace zabd::admin
