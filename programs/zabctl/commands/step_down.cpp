// `step-down`: finds the leader, asks it over HTTP to transfer its leadership, and waits for the next one.
#include "base/suggestions.hpp"
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/ensemble_status.hpp"
#include "programs/zabctl/http_client.hpp"
#include "recipes/attempts.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;

class StepDown : public Command {
    std::string http_;

    void declare(CLI::App& app) override { http_option(app, http_); }

    asio::awaitable<void> run(Context& context) override {
        const auto leader = co_await find_leader(context);
        const auto& health = leader.probe.answer->health;
        if (!health)
            throw Failure(kFailed,
                          fmt::format("the leader {} runs ZooKeeper; restart it instead", text_of(leader.host)));
        const auto named = parse_server(context.settings.server).hosts;
        if (http_.empty() && std::ranges::count(named, leader.host.name, &client::Host::name) == 0)
            throw Failure(
                kFailed,
                fmt::format(
                    "the leader is {}, and credentials go only to hosts that you name: zabctl --server {} step-down",
                    text_of(leader.host), shell_word(text_of(leader.host))));
        const std::vector<client::Host> hosts{leader.host};
        auto endpoint = co_await http_endpoint(context, http_, hosts);
        endpoint.method = "POST";
        co_await http_get(endpoint, "/api/v1/step-down");
        const auto next = co_await await_successor(context, leader.host, health->id);
        const auto former = std::to_underlying(health->id);
        context.output.show(
            {{"former_leader", former}, {"leader", std::to_underlying(next)}},
            fmt::format("server {} has stepped down; server {} leads", former, std::to_underlying(next)));
    }

    static asio::awaitable<ServerStatus> find_leader(Context& context) {
        const auto role = [](const ServerStatus& one) { return one.serves() ? one.probe.answer->role : ""; };
        auto servers = co_await probe_named(context);
        if (std::ranges::count(servers, "standalone", role) != 0)
            throw Failure(kFailed, "a standalone server cannot step down");
        if (std::ranges::count(servers, "leader", role) == 0) {
            auto* client = co_await context.root_client();
            const std::string path(znode::kConfigPath);
            const auto node = co_await at(path, client->get(path));
            const auto lines = wire::readable_server_lines(node.data);
            co_await probe_others(context, lines, servers);
        }
        const auto leader = std::ranges::find(servers, "leader", role);
        if (leader == servers.end())
            throw Failure(kFailed, "no leader answers; `zabctl status` shows the members that zabctl can find");
        co_return *leader;
    }

    static asio::awaitable<ServerId> await_successor(Context& context, client::Host host, ServerId former) {
        const auto tls = context.client_options().tls;
        const auto deadline = std::chrono::steady_clock::now() + context.settings.timeout;
        while (std::chrono::steady_clock::now() < deadline) {
            const auto probe = co_await ops::probe_health(host, status_timeout(context), tls, ops::ServerKind::kZabd);
            if (probe.answer && probe.answer->health && probe.answer->health->leader.value_or(former) != former)
                co_return *probe.answer->health->leader;
            co_await recipes::pause_for(client::Millis(50));
        }
        throw Failure(kTimeout, "no other member leads after --timeout; `zabctl status` shows their state");
    }
};

}  // namespace

CommandEntry step_down_command() {
    return entry<StepDown>("step-down", "Transfers leadership to another member, and waits until that one leads");
}

}  // namespace zabd::zabctl
