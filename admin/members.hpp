// State of the other servers of the ensemble, from the four-letter word srvr at their client ports. Every ZooKeeper
// server answers it, and it cannot be disabled.
//
// Identity  zabd tells its id in srvr. ZooKeeper tells it in conf, if its whitelist allows that word; it is asked when
//           the server begins to answer. An answer without an id counts as the member's, because it came from the only
//           member that the configuration has at this address.
// Queries   reports() queries all servers at the same time, but not more often than every kAgeMax.
// Bounds    An answer is limited by kAnswerBytesMax and kAnswerTimeout. A server whose answer is not one of srvr counts
//           as unreachable. Texts in answers are untrusted. Only hosts of the configuration are contacted.
// Threads   Used on the admin thread only.
#pragma once

#include "base/ids.hpp"
#include "server/config/config.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace boost::asio {
class io_context;
}

namespace zabd::admin {

/// A member's answer. nullopt: the field was missing or invalid.
struct MemberAnswer {
    std::string role;  // "leader", "follower", "observer", "standalone", "read-only"; "looking": does not serve clients
    std::optional<Zxid> zxid{};
    std::optional<std::uint64_t> connections{};  // includes the connection of this query
    std::optional<std::uint64_t> outstanding{};
    std::optional<double> latency_avg_ms{};
    std::optional<std::string> version{};  // printable, at most 80 bytes
    std::optional<ServerId> id{};          // nullopt: the server does not tell it
};
/// Parses the answer to srvr of zabd or ZooKeeper. nullopt: it is something else.
[[nodiscard]] std::optional<MemberAnswer> parse_srvr(std::string_view text);
/// The id of a server in its answer to conf. nullopt: it has none.
[[nodiscard]] std::optional<ServerId> parse_conf(std::string_view text);

/// Where clients connect to a member: the address in its line of zoo.cfg, or its host with this server's client port.
[[nodiscard]] wire::Endpoint client_endpoint(const wire::EnsembleServer& member, std::uint16_t own_client_port);

/// Where to ask the other members. Without those whose client port is unknown: their line of zoo.cfg has none, and on
/// their host this server's port belongs to another member.
[[nodiscard]] std::map<ServerId, wire::Endpoint> client_endpoints(const server::Ensemble& ensemble,
                                                                  std::uint16_t own_client_port);

struct MemberReport {
    std::chrono::steady_clock::time_point checked{};
    std::optional<MemberAnswer> answer;  // nullopt: none of this member
    bool other_answers = false;          // another server is at this member's client port
};

class Members {
public:
    using Clock = std::chrono::steady_clock;
    static constexpr std::chrono::milliseconds kAgeMax{1000};
    static constexpr std::chrono::milliseconds kAnswerTimeout{1000};  // of a word
    static constexpr std::chrono::seconds kIdAgeMax{10};
    static constexpr std::size_t kAnswerBytesMax = 4096;

    /// `io` must outlive the object.
    Members(boost::asio::io_context& io, std::map<ServerId, wire::Endpoint> others);
    ~Members();
    Members(const Members&) = delete;
    Members& operator=(const Members&) = delete;

    /// For later reports.
    void set_others(std::map<ServerId, wire::Endpoint> others);
    /// A report of each server, at most kAgeMax old when it was asked for.
    [[nodiscard]] boost::asio::awaitable<std::map<ServerId, MemberReport>> reports();

private:
    struct Impl;
    void ask_all();
    static boost::asio::awaitable<void> ask_one(std::shared_ptr<Impl> impl, ServerId server);
    static boost::asio::awaitable<std::optional<ServerId>> ask_id(std::shared_ptr<Impl> impl, ServerId server);

    std::shared_ptr<Impl> impl_;
};

/// Remembers when zxids were proposed, to tell how long a learner has lagged. Precision depends on how often note() is
/// called.
class ProposalTimes {
public:
    using Clock = std::chrono::steady_clock;
    static constexpr std::size_t kTimesMax = 6000;

    /// Call with the last proposed zxid. It is lower than before only if another leader's epoch began.
    void note(Clock::time_point now, Zxid proposed);
    /// How long a proposal after `acked` has existed, as seen by note(). 0: there is none.
    [[nodiscard]] std::chrono::milliseconds lag(Clock::time_point now, Zxid acked) const;

private:
    struct Time {
        Clock::time_point seen;  // when it was seen first
        Zxid proposed;
    };
    std::deque<Time> times_;  // ascending
};

}  // namespace zabd::admin
