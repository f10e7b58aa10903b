#include "admin/member_queries.hpp"

#include "admin/ask.hpp"
#include "admin/body.hpp"
#include "base/text.hpp"
#include "client/as_value.hpp"
#include "core/inspect/inspect.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <set>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using MessageKind = wire::MemberMessage::Kind;

constexpr std::size_t kReasonBytesMax = 200;
constexpr const char* kAdminDisabled = "it has admin.enableServer=false";

}  // namespace

void put_missing(nlohmann::json& body, const MissingMembers& missing) {
    for (const auto& [server, reason] : missing)
        body["missing"].push_back({{"server", std::to_underlying(server)}, {"reason", reason}});
}

/// One request that is outstanding at several members.
struct MemberQueries::Round {
    asio::steady_timer deadline;
    std::set<ServerId> awaited{};
    Gathered<std::string> gathered{};
};

/// Request numbers start at the current time, so that a late response to an earlier process matches none of ours.
MemberQueries::MemberQueries(asio::io_context& io, server::Queries& queries, const config::Config& config)
    : io_(io),
      queries_(queries),
      config_(config),
      self_(config.ensemble ? config.ensemble->self : ServerId{}),
      answers_(config.admin.enabled || !config.wanted_members_file.empty()),
      next_number_(std::chrono::system_clock::now().time_since_epoch().count()) {}

asio::awaitable<void> MemberQueries::update_members() {
    if (!config_.ensemble) co_return;
    auto query = [](server::QueryContext& context) { return context.core().inspect().members().in_force(); };
    const auto members = co_await admin::ask(queries_, std::move(query));
    overruling_.reset();
    if (members.membership.has_quorums_of(config_.ensemble->membership)) co_return;
    overruling_ = config::Ensemble{.self = self_,
                                   .servers = config_.ensemble->localized(members.lines).servers,
                                   .membership = members.membership,
                                   .config_text = members.text};
}

void MemberQueries::update_members_soon() { asio::co_spawn(io_, update_members(), asio::detached); }

std::set<ServerId> MemberQueries::known() const {
    std::set<ServerId> all{self_};
    if (!config_.ensemble) return all;
    for (const auto& [id, line] : config_.ensemble->servers) all.insert(id);
    for (const auto& [id, line] : in_force()->servers) all.insert(id);
    return all;
}

std::vector<ServerId> MemberQueries::select(const std::optional<std::string>& servers) const {
    if (servers && servers != "all" && servers != "this") throw BadRequest{"the parameter servers must be all or this"};
    const auto all = servers == "all" ? known() : std::set{self_};
    return {all.begin(), all.end()};
}

// --- asking ----------------------------------------------------------------------------------------------------------

asio::awaitable<Gathered<std::string>> MemberQueries::gather(std::vector<ServerId> servers, std::string request,
                                                             std::chrono::milliseconds timeout) {
    const auto round = std::make_shared<Round>(Round{asio::steady_timer(io_, timeout)});
    const auto number = next_number_++;
    std::erase_if(rounds_, [](const auto& entry) { return entry.second.expired(); });
    rounds_.emplace(number, round);
    for (const auto server : servers) {
        if (server == self_) continue;
        round->awaited.insert(server);
        send({MessageKind::kQuestion, self_, server, number, request});
    }
    if (std::ranges::count(servers, self_) != 0) {
        auto own = co_await answer_locally(request);
        round->gathered.answers.emplace(self_, std::move(own));
    }
    if (!round->awaited.empty()) co_await round->deadline.async_wait(client::kAsValue);
    for (const auto server : round->awaited)
        round->gathered.missing.emplace(server, fmt::format("it has not answered within {} s", timeout.count() / 1000));
    round->gathered.timed_out = round->awaited;
    co_return std::move(round->gathered);
}

void MemberQueries::receive(wire::MemberMessage message) {
    if (answers_)
        return asio::post(io_, [this, message = std::move(message)]() mutable { handle(std::move(message)); });
    if (message.kind == MessageKind::kQuestion) reply(message, MessageKind::kRefusal, kAdminDisabled);
}

void MemberQueries::handle(wire::MemberMessage message) {
    if (message.kind == MessageKind::kQuestion) {
        if (!known().contains(message.from))
            return reply(message, MessageKind::kRefusal, "it does not know this server as a member");
        if (in_flight_ == kInFlightMax)
            return reply(message, MessageKind::kRefusal, "it has too many requests in flight");
        ++in_flight_;
        return asio::co_spawn(io_, answer_member(std::move(message)), asio::detached);
    }
    const auto found = rounds_.find(message.number);
    const auto round = found == rounds_.end() ? nullptr : found->second.lock();
    if (!round || round->awaited.erase(message.from) == 0) return;
    if (message.kind == MessageKind::kAnswer) {
        round->gathered.answers.emplace(message.from, std::move(message.content));
    } else {
        round->gathered.missing.emplace(message.from, printable(message.content.substr(0, kReasonBytesMax)));
    }
    if (round->awaited.empty()) round->deadline.cancel();
}

// --- answering -------------------------------------------------------------------------------------------------------

asio::awaitable<std::string> MemberQueries::answer_locally(std::string_view request) {
    const auto topic = topics_.find(wire::decoded<Topic>(request).value_or(Topic{}));
    if (topic == topics_.end()) throw std::runtime_error(config_.admin.enabled ? kUnknownTopic : kAdminDisabled);
    return topic->second(request.substr(sizeof(Topic)));
}

asio::awaitable<void> MemberQueries::answer_member(wire::MemberMessage request) {
    try {
        auto answer = co_await answer_locally(request.content);
        reply(request, MessageKind::kAnswer, std::move(answer));
    } catch (const BadRequest& wrong) {
        reply(request, MessageKind::kRefusal, wrong.message);
    } catch (const std::exception& failure) {
        reply(request, MessageKind::kRefusal, failure.what());
    }
    --in_flight_;
}

void MemberQueries::reply(const wire::MemberMessage& request, MessageKind kind, std::string content) {
    send({kind, self_, request.from, request.number, std::move(content)});
}

void MemberQueries::send(wire::MemberMessage message) {
    queries_.ask(
        [message = std::move(message)](server::CommandContext& context) mutable { context.send(std::move(message)); });
}

}  // namespace zabd::admin
