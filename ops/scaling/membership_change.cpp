#include "ops/scaling/membership_change.hpp"

#include "base/host_port.hpp"
#include "base/text.hpp"
#include "client/as_value.hpp"
#include "client/error.hpp"
#include "ops/probe.hpp"
#include "ops/survey.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <algorithm>
#include <chrono>
#include <limits>
#include <set>
#include <utility>
#include <vector>

namespace zabd::ops::scaling {
namespace {

namespace asio = boost::asio;
using client::kAsValue;
using client::Millis;
using wire::server_key;
using Clock = std::chrono::steady_clock;

constexpr const char* kConcurrentChange = "another client has changed the membership concurrently";
constexpr const char* kConfigPath = "/zookeeper/config";
constexpr int kAttemptsMax = 3;     // of one step, if the connection is lost
constexpr Millis kAnswerMax{3000};  // as long as `zabctl status` waits
constexpr Millis kPoll{100};
constexpr Millis kReportEvery{5000};
constexpr Millis kRejoinMax{10'000};
constexpr Millis kSettleMax{3000};  // for members that are just changing their leader

/// A plain port comes first: it needs no certificate.
bool asks_plain_port(const wire::EnsembleServer& server, const Options& options) {
    return server.client && (!options.plain_ports_are_local || is_loopback(server.host));
}

client::Host host_of(const wire::EnsembleServer& server, const Options& options) {
    const bool plain = asks_plain_port(server, options);
    const auto in_line = plain || server.secure_client ? client_host(server, !plain) : std::nullopt;
    return in_line.value_or(client::Host{server.host, options.secure_port});
}

std::optional<client::Tls> tls_for(const wire::EnsembleServer& server, const Options& options) {
    return asks_plain_port(server, options) ? std::nullopt : options.tls;
}

asio::awaitable<Probe> probe_of(const wire::EnsembleServer& server, const Options& options) {
    return probe_health(host_of(server, options), kAnswerMax, tls_for(server, options));
}

bool serves(const Probe& found) { return found.answer && found.answer->in_quorum(); }

/// Why this server would be useless as a voter, according to its health record; empty if no reason is known. An
/// exhausted memory budget does not count, because adding a larger server may be the remedy.
std::string why_unfit(const Probe& found) {
    if (!found.answer || !found.answer->health) return {};
    const auto& refusal = found.answer->health->refusal;
    return refusal && refusal->kind != wire::RefusalKind::kMemory ? refusal->text : "";
}

/// `expected`, unless the server reports another id.
ServerId id_of(const Probe& found, ServerId expected) {
    return found.answer ? found.answer->id.value_or(expected) : expected;
}

asio::awaitable<void> wait_poll_interval() {
    const auto executor = co_await asio::this_coro::executor;
    asio::steady_timer timer(executor, kPoll);
    co_await timer.async_wait(asio::use_awaitable);
}

asio::awaitable<zab::Configuration> read_members(client::Client& session) {
    const client::CallOptions call;
    const client::ReadOptions read;
    co_await session.sync(kConfigPath, call, asio::use_awaitable);
    const auto node = co_await session.get(kConfigPath, read, asio::use_awaitable);
    if (wire::version_in(node.data) == Zxid{})
        throw PreconditionFailed(
            "dynamic reconfiguration is disabled: all servers need reconfigEnabled=true, a single one also "
            "standaloneEnabled=false");
    auto members = zab::Configuration::parse(node.data);
    if (!members) throw PreconditionFailed(std::string(kConfigPath) + ": " + members.error().where);
    co_return std::move(*members);
}

/// A reconfig needs WRITE permission on the node. Because of skipACL and the super user, the ACL does not show whether
/// the session has it. Servers check permission before the version, so a write with an impossible version is a safe
/// test.
asio::awaitable<void> check_permission(client::Client& session) {
    const client::VersionOptions impossible{.version = std::numeric_limits<std::int32_t>::min()};
    const auto [error, stat] = co_await session.set(kConfigPath, "", impossible, kAsValue);
    if (error == client::Errc::kNoAuth) throw client::failure_at(kConfigPath, error);
}

/// Returns false if the server requires authentication for reads, because its membership is then unknown.
asio::awaitable<bool> has_other_members(const JoiningServer& joiner, const wire::EnsembleLines& ours,
                                        const Options& options) {
    const auto executor = co_await asio::this_coro::executor;
    client::Client session(executor, text_of(host_of(joiner.server, options)),
                           {.operation_timeout = kAnswerMax, .tls = tls_for(joiner.server, options)});
    const client::CallOptions call;
    const client::ReadOptions read;
    co_await session.sync(kConfigPath, call, kAsValue);
    const auto [error, node] = co_await session.get(kConfigPath, read, kAsValue);
    co_await session.close();
    co_return !error && wire::parse_server_lines(node.data) != ours;
}

asio::awaitable<void> check_joiner(const JoiningServer& joiner, const wire::EnsembleLines& members,
                                   const Options& options) {
    const auto name = server_key(joiner.id) + " at " + text_of(host_of(joiner.server, options));
    const auto found = co_await probe_of(joiner.server, options);
    if (!found.error.empty()) throw PreconditionFailed(name + " does not answer: " + found.error + ". Start it first");
    if (const auto id = id_of(found, joiner.id); id != joiner.id)
        throw PreconditionFailed(name + " is " + server_key(id) + ": check myid in its data directory");
    if (!found.answer || found.answer->looking() || found.answer->role == "read-only") {
        options.report(name + " answers, and has not synchronised yet, as is usual for a new member");
        co_return;
    }
    const bool other = co_await has_other_members(joiner, members, options);
    if (other || !serves(found))
        throw PreconditionFailed(
            name +
            " serves another ensemble. Start it with an empty data directory, with the server lines "
            "of this ensemble and with reconfigEnabled=true");
    options.report(name + " answers, and has this ensemble's data");
}

asio::awaitable<std::optional<wire::HealthRecord>> health_of_any(const wire::EnsembleLines& members,
                                                                 const Options& options) {
    for (const auto& entry : members.servers) {
        const auto found = co_await probe_of(entry.second, options);
        if (found.answer && found.answer->health) co_return found.answer->health;
    }
    co_return std::nullopt;
}

bool has_exposed_plain_port(const wire::EnsembleServer& line) { return line.client && !is_loopback(line.client->host); }

/// A clientPort key shows only in the health record.
asio::awaitable<bool> accepts_plaintext(const wire::EnsembleServer& server, const Options& options) {
    if (server.client) co_return has_exposed_plain_port(server);
    const auto found = co_await probe_of(server, options);
    co_return found.answer&& found.answer->health&& found.answer->health->plaintext_too;
}

asio::awaitable<void> report_warnings(const wire::EnsembleLines& members, const MemberChange& change,
                                      const Options& options) {
    const auto health = co_await health_of_any(members, options);
    if (health && health->declared_members) options.report(kDeclaredMembersWarning);
    const bool only_tls =
        options.tls && !(health && health->plaintext_too) &&
        std::ranges::none_of(members.servers, [](const auto& entry) { return has_exposed_plain_port(entry.second); });
    if (!only_tls || !change.add) co_return;
    const bool weaker = co_await accepts_plaintext(change.add->server, options);
    if (weaker)
        options.report("warning: the members require TLS, but clients can connect in plaintext to " +
                       server_key(change.add->id) +
                       ". Give its line only a secure port, such as ;;2281, and remove its clientPort");
}

/// The voters that would not acknowledge a reconfig. If a voter cannot be probed, the leader's health record decides.
asio::awaitable<std::set<ServerId>> voters_down(const wire::EnsembleLines& members, const Options& options) {
    std::vector<Survey::Server> asked;
    for (const auto& entry : members.servers) {
        if (entry.second.observer || !client_host(entry.second, options.tls.has_value())) continue;
        const auto found = co_await probe_of(entry.second, options);
        const bool is_it = serves(found) && id_of(found, entry.first) == entry.first;
        asked.push_back({server_key(entry.first), entry.first, is_it ? found.answer : std::nullopt});
    }
    const Survey survey(std::move(asked));
    std::set<ServerId> down;
    for (const auto& [id, line] : members.servers)
        if (!line.observer && survey.is_down(id)) down.insert(id);
    co_return down;
}

asio::awaitable<void> check_quorums(const zab::Configuration& members, const std::vector<Step>& steps,
                                    const MemberChange& change, const Options& options) {
    const auto end = Clock::now() + kSettleMax;
    for (;;) {
        auto down = co_await voters_down(members.lines, options);
        std::vector checks{check_quorum("now", members, down, options.tls.has_value())};
        if (change.add) down.erase(change.add->id);
        for (std::size_t n = 0; n < steps.size(); ++n)
            checks.push_back(
                check_quorum("after step " + std::to_string(n + 1), steps[n].after, down, options.tls.has_value()));
        const auto failed = std::ranges::find(checks, false, &QuorumCheck::holds);
        if (failed == checks.end()) {
            for (const auto& check : checks) options.report(check.line);
            co_return;
        }
        if (Clock::now() >= end) throw PreconditionFailed(failed->line + ". Start the members that do not serve");
        co_await wait_poll_interval();
    }
}

asio::awaitable<void> wait_until_synchronised(const JoiningServer& joiner, Zxid version, const Options& options) {
    const auto name = server_key(joiner.id);
    const auto began = Clock::now();
    for (auto report_at = began + kReportEvery;;) {
        const auto found = co_await probe_of(joiner.server, options);
        const auto zxid = serves(found) ? found.answer->zxid.value_or(Zxid{}) : Zxid{};
        const auto why = why_unfit(found);
        if (serves(found) && why.empty() && zxid >= version) co_return options.report(name + " has synchronised");
        if (Clock::now() - began >= options.sync_timeout)
            throw PreconditionFailed(name +
                                     " has not synchronised, and stays an observer. Its log says why. Ask for the same "
                                     "change again to resume, or remove it");
        if (Clock::now() >= report_at) {
            report_at += kReportEvery;
            options.report("waiting for " + name +
                           (serves(found) ? ", which is at " + hex(zxid) : ", which does not serve yet") +
                           (why.empty() ? "" : ": " + why));
        }
        co_await wait_poll_interval();
    }
}

client::Reconfig request_for(const Step& step, Zxid version) {
    const auto expected = static_cast<std::int64_t>(version.value);
    if (!step.lists_all) return {.joining = step.joining, .leaving = step.leaving, .version = expected};
    return {.members = lines_text_of(step.after.lines), .version = expected};
}

/// Returns the new version. nullopt: the leader has found no quorum of the new members. Servers disconnect their
/// clients when a step changes their role, so a connection loss may be due to the previous step. Retrying is safe,
/// because the request is conditional on the version.
asio::awaitable<std::optional<Zxid>> apply_step(const Step& step, Zxid version, client::Client& session) {
    const auto request = request_for(step, version);
    const client::CallOptions call;
    for (int attempt = 1;; ++attempt) {
        const auto [error, node] = co_await session.reconfig(request, call, kAsValue);
        if (!error) co_return wire::version_in(node.data);
        if (error == client::Errc::kNewConfigNoQuorum) co_return std::nullopt;
        if (error == client::Errc::kBadVersion) throw PreconditionFailed(kConcurrentChange);
        if (error == client::Errc::kBadArguments && step.after.membership.voters().size() == 1)
            throw PreconditionFailed("a single participant needs standaloneEnabled=false");
        if (error == client::Errc::kBadArguments && !step.joining.empty())
            throw PreconditionFailed(
                "the leader refuses the line, and its log says why. The server must be able to open its ports, "
                "and have a certificate for its host. The first line with a secure port needs all members "
                "connected and upgraded. While there are tenants, the server must run zabd 0.7 or later");
        if (client::may_have_been_applied(error)) {
            const auto members = co_await read_members(session);
            if (members.lines.servers == step.after.lines.servers) co_return members.version();
        }
        if (error != client::Errc::kConnectionLoss || attempt == kAttemptsMax)
            throw client::failure_at(kConfigPath, error);
    }
}

/// Where a ZooKeeper server takes part, an observer does not count for the new quorum, but a server that follows
/// without being a member does.
asio::awaitable<std::optional<Zxid>> promote_by_rejoining(const Step& step, const JoiningServer& joiner, Zxid version,
                                                          client::Client& session, const Options& options) {
    const auto members = co_await read_members(session);
    if (!members.membership.observers().contains(joiner.id)) co_return std::nullopt;
    options.report("the leader does not count an observer: " + server_key(joiner.id) +
                   " leaves, and joins again with a vote");
    const auto removal = plan(members.lines, {.add = std::nullopt, .remove = joiner.id}).value().front();
    const auto left = co_await apply_step(removal, version, session);
    for (const auto end = Clock::now() + kRejoinMax; left && Clock::now() < end;) {
        co_await wait_poll_interval();
        const auto joined = co_await apply_step(step, *left, session);
        if (joined) co_return joined;
    }
    co_return std::nullopt;
}

}  // namespace

asio::awaitable<std::string> apply_membership_change(client::Client& session, MemberChange change, Options options) {
    const auto members = co_await read_members(session);
    if (options.version && options.version != members.version()) throw PreconditionFailed(kConcurrentChange);
    const auto steps = plan(members.lines, change);
    if (!steps) throw PreconditionFailed(steps.error().where);
    if (steps->empty()) {
        options.report("nothing to do: these are the members already");
        co_return lines_text_of(members.lines);
    }
    co_await check_permission(session);
    if (options.attended) co_await report_warnings(members.lines, change, options);
    if (change.add) co_await check_joiner(*change.add, members.lines, options);
    co_await check_quorums(members, *steps, change, options);
    auto version = members.version();
    std::size_t number = 0;
    for (const auto& step : *steps) {
        if (step.needs_joiner && !options.dry_run) co_await wait_until_synchronised(*change.add, version, options);
        options.report("step " + std::to_string(++number) + (options.dry_run ? " would " : ": ") + step.text);
        if (options.dry_run) continue;
        if (options.still_wanted) {
            const bool wanted = co_await options.still_wanted();
            if (!wanted) throw PreconditionFailed("the change was given up");
        }
        auto next = co_await apply_step(step, version, session);
        if (!next && options.may_rejoin && step.needs_joiner && !step.joining.empty())
            next = co_await promote_by_rejoining(step, *change.add, version, session, options);
        if (!next)
            throw PreconditionFailed("the leader finds no quorum of the new members. Its log names those that lag");
        version = *next;
    }
    co_return lines_text_of(steps->back().after.lines);
}

}  // namespace zabd::ops::scaling
