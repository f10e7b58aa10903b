#include "programs/zabctl/member_clients.hpp"

#include "ops/probe.hpp"
#include "programs/zabctl/concurrently.hpp"
#include "wire/server_lines.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;

struct HostAnswer {
    std::optional<ServerId> server;  // nullopt: `why` says what has failed
    wire::TenantAnswer answer;
    std::string why;
};

asio::awaitable<HostAnswer> ask_connected(client::Client& client, wire::TenantQuestion question) {
    const auto ask = ops::tenants::asking(client);
    const wire::TenantQuestion who{};
    const auto hello = co_await ops::tenants::answer_of(ask, who);
    HostAnswer result{hello.server.id, {}, {}};
    result.answer = co_await ops::tenants::all_pages(ask, question);
    co_return result;
}

asio::awaitable<HostAnswer> ask_host(Context& context, client::Host host, wire::TenantQuestion question) {
    constexpr client::Millis kConnectMax{3'000};
    auto options = context.client_options();
    if (options.tls && options.tls->server_name.empty() && !host.address.empty()) options.tls->server_name = host.name;
    client::Client client(context.executor(), text_of(host), options);
    HostAnswer result;
    try {
        co_await client.connected(std::min(context.settings.timeout, kConnectMax));
        for (const auto& identity : context.settings.identities)
            co_await client.add_auth(identity.scheme, identity.credentials);
        result = co_await ask_connected(client, question);
    } catch (const boost::system::system_error& failed) {
        if (failed.code() == asio::error::operation_aborted) throw;
        // The texts of these two warn of a write that may have been applied.
        const bool is_silent =
            failed.code() == client::Errc::kOperationTimeout || failed.code() == client::Errc::kConnectionLoss;
        result.why =
            fmt::format("{} does not answer{}", text_of(host), is_silent ? "" : ": " + failed.code().message());
    } catch (const ops::tenants::Refusal& refusal) {
        result.why = refusal.message;
    }
    co_await client.close();
    co_return result;
}

asio::awaitable<std::vector<HostAnswer>> ask_hosts(Context& context, const std::vector<client::Host>& hosts,
                                                   const wire::TenantQuestion& question) {
    std::vector<asio::awaitable<HostAnswer>> asking;
    asking.reserve(hosts.size());
    for (const auto& host : hosts) asking.push_back(ask_host(context, host, question));
    return all(std::move(asking));
}

asio::awaitable<ops::tenants::Answers> ask_members(Context& context, client::Client& first, wire::TenantServer server,
                                                   wire::TenantQuestion question) {
    constexpr const char* kOfAnother = "its address is that of another member";
    ops::tenants::Answers result;
    auto own = co_await ask_connected(first, question);
    result.answers.emplace(own.server.value(), std::move(own.answer));
    std::map<std::string, std::string> tried{{first.server(), kOfAnother}};  // why a member there has not answered
    std::map<ServerId, client::Host> addresses;
    for (const auto& [id, line] : wire::readable_server_lines(server.lines).servers)
        if (const auto host = ops::client_host(line, context.client_options().tls.has_value())) addresses[id] = *host;

    const auto has_answered = [&](ServerId id) { return result.answers.contains(id); };
    auto hosts = co_await resolve_servers(context.settings.server, context.settings.timeout);
    for (int round = 0; round < 2 && !std::ranges::all_of(server.members, has_answered); ++round) {
        std::erase_if(hosts, [&](const client::Host& host) { return tried.contains(text_of(host)); });
        auto answers = co_await ask_hosts(context, hosts, question);
        for (std::size_t i = 0; i < hosts.size(); ++i) {
            tried[text_of(hosts[i])] = answers[i].server ? kOfAnother : answers[i].why;
            if (answers[i].server) result.answers.emplace(*answers[i].server, std::move(answers[i].answer));
        }
        hosts.clear();
        for (const auto& [id, host] : addresses)
            if (!has_answered(id)) hosts.push_back(host);
    }
    for (const auto id : server.members)
        if (!has_answered(id))
            result.missing[id] = addresses.contains(id) ? tried[text_of(addresses[id])]
                                                        : "it is down, or its address is not in --server";
    co_return result;
}

}  // namespace

ops::tenants::Members members_of(Context& context, client::Client& first, wire::TenantServer server) {
    return {ops::tenants::asking(first), [&context, &first, server = std::move(server)](wire::TenantQuestion question) {
                return ask_members(context, first, server, std::move(question));
            }};
}

}  // namespace zabd::zabctl
