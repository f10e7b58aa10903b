// Scatter-gather RPC between members: sends a request to several members, including this one, and serves theirs.
//
// - A request is a record (wire/jute.hpp) with the members `kTopic` and `Answer`. Released records never change. New
//   fields need a new topic, which older members refuse.
// - The result lists each member that refused, was unreachable or timed out, with the reason.
//
// Bounds    A member serves at most kInFlightMax remote requests at a time, and refuses more.
// Threads   receive() may be called from any thread, everything else on the admin thread.
#pragma once

#include "config/config.hpp"
#include "server/feed/queries.hpp"
#include "wire/jute.hpp"
#include "wire/member_message.hpp"

#include <boost/asio/awaitable.hpp>
#include <nlohmann/json_fwd.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace boost::asio {
class io_context;
}

namespace zabd::admin {

enum class Topic : std::int32_t {
    kClients = 1,
    kWatchesByPath = 2,
    kWatchesBySession = 3,
    kPaths = 4,
    kLoad = 5,
    kSlowRequests = 6,
    kAudit = 7,
    kState = 8,
    kHistory = 9,
    kVitals = 10,
    kWantedMembers = 11,
    kTenants = 20,
    kShownClients = 21,
    kCredentials = 22,
    kPathsOfSpan = 23,
    kLimitHits = 24,
    kStepDown = 25,
    kUnfinishedBackup = 26,
};
/// The reason of a member that is too old for a topic.
inline constexpr const char* kUnknownTopic = "its version does not support this request";

/// Members without an answer, and why.
using MissingMembers = std::map<ServerId, std::string>;
/// Sets "missing", unless there are none.
void put_missing(nlohmann::json& body, const MissingMembers& missing);

template <class Answer>
struct Gathered {
    std::map<ServerId, Answer> answers;
    MissingMembers missing;
    std::set<ServerId> timed_out{};  // of the missing ones
};

class MemberQueries {
public:
    static constexpr std::size_t kInFlightMax = 32;
    static constexpr std::chrono::milliseconds kTimeout{2000};

    /// All arguments must outlive the object.
    MemberQueries(boost::asio::io_context& io, server::Queries& queries, const config::Config& config);

    /// 0 on a standalone server.
    [[nodiscard]] ServerId self() const { return self_; }
    /// The members as configured, unless the stored list overrules our file. nullopt on a standalone server.
    [[nodiscard]] const std::optional<config::Ensemble>& in_force() const {
        return overruling_ ? overruling_ : config_.ensemble;
    }
    /// Asks the core for in_force(), which can change with the role and by a reconfiguration.
    boost::asio::awaitable<void> update_members();
    void update_members_soon();
    /// The members that the parameter `servers` selects: "all", or by default "this". Throws BadRequest.
    [[nodiscard]] std::vector<ServerId> select(const std::optional<std::string>& servers) const;

    template <class Request>
    void serve(std::function<boost::asio::awaitable<typename Request::Answer>(Request)> answer) {
        topics_[Request::kTopic] = [answer = std::move(answer)](std::string_view bytes) {
            return answer_as<Request>(answer, bytes);
        };
    }

    /// The timeout does not apply to this server's own handler, and that handler's exceptions propagate.
    template <class Request>
    boost::asio::awaitable<Gathered<typename Request::Answer>> ask(std::vector<ServerId> servers, Request request,
                                                                   std::chrono::milliseconds timeout = kTimeout) {
        auto task = gather(std::move(servers), wire::encoded(Request::kTopic) + wire::encoded(request), timeout);
        auto raw = co_await std::move(task);
        Gathered<typename Request::Answer> gathered{{}, std::move(raw.missing), std::move(raw.timed_out)};
        for (const auto& [server, bytes] : raw.answers) {
            if (auto answer = wire::decoded<typename Request::Answer>(bytes)) {
                gathered.answers.emplace(server, *std::move(answer));
            } else {
                gathered.missing.emplace(server, "its answer is malformed");
            }
        }
        co_return gathered;
    }

    void receive(wire::MemberMessage message);

private:
    struct Round;

    template <class Request>
    static boost::asio::awaitable<std::string> answer_as(auto answer, std::string_view bytes) {
        auto request = wire::decoded<Request>(bytes);
        if (!request) throw std::runtime_error("the request is malformed");
        auto task = answer(*std::move(request));
        const auto answered = co_await std::move(task);
        co_return wire::encoded(answered);
    }
    /// Includes servers that only our file lists, because they may have clients too.
    [[nodiscard]] std::set<ServerId> known() const;
    boost::asio::awaitable<Gathered<std::string>> gather(std::vector<ServerId> servers, std::string request,
                                                         std::chrono::milliseconds timeout);
    /// `request` begins with its topic, and must outlive the coroutine.
    boost::asio::awaitable<std::string> answer_locally(std::string_view request);
    boost::asio::awaitable<void> answer_member(wire::MemberMessage request);
    void handle(wire::MemberMessage message);
    void reply(const wire::MemberMessage& request, wire::MemberMessage::Kind kind, std::string content);
    void send(wire::MemberMessage message);

    boost::asio::io_context& io_;
    server::Queries& queries_;
    const config::Config& config_;
    const ServerId self_;
    const bool answers_;
    std::optional<config::Ensemble> overruling_;
    std::map<Topic, std::function<boost::asio::awaitable<std::string>(std::string_view)>> topics_;
    std::map<std::int64_t, std::weak_ptr<Round>> rounds_;  // by request number
    std::int64_t next_number_;
    std::size_t in_flight_ = 0;
};

}  // namespace zabd::admin
