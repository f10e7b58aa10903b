// Probes the members of an ensemble at their client ports, and caches the results for callers that poll.
//
// - zabd reports its id in srvr. ZooKeeper reports it in conf, if that four-letter word is whitelisted; conf is sent
//   when the server starts responding. A response without an id is attributed to the member that is configured at this
//   address.
// - probe_results() probes all members at the same time, but not more often than every kAgeMax.
//
// Bounds    A server that does not answer srvr within kAnswerTimeout counts as unreachable. Only the given hosts are
//           contacted.
// Threads   Used on the thread of its io_context only.
#pragma once

#include "base/ids.hpp"
#include "ops/probe.hpp"
#include "wire/server_lines.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <map>
#include <memory>
#include <optional>

namespace boost::asio {
class io_context;
}

namespace zabd::ops {

/// What was found at a member's client port.
struct ProbeResult {
    std::chrono::steady_clock::time_point checked{};
    std::optional<SrvrAnswer> answer;  // nullopt: this member did not respond
    bool other_answers = false;        // a different server responded at its address
};
using ProbeResults = std::map<ServerId, ProbeResult>;

class MemberProbes {
public:
    using Clock = std::chrono::steady_clock;
    static constexpr std::chrono::milliseconds kAgeMax{1000};
    static constexpr std::chrono::milliseconds kAnswerTimeout{1000};  // for each four-letter word
    static constexpr std::chrono::seconds kIdAgeMax{10};

    /// `io` must outlive the object.
    MemberProbes(boost::asio::io_context& io, std::map<ServerId, wire::Endpoint> members);
    ~MemberProbes();
    MemberProbes(const MemberProbes&) = delete;
    MemberProbes& operator=(const MemberProbes&) = delete;

    /// Takes effect at the next probe_results().
    void set_members(std::map<ServerId, wire::Endpoint> members);
    /// Returns one result per member, at most kAgeMax old at the time of the call.
    [[nodiscard]] boost::asio::awaitable<ProbeResults> probe_results();

private:
    struct Impl;
    void ask_all();
    static boost::asio::awaitable<void> ask_one(std::shared_ptr<Impl> impl, ServerId server);
    static boost::asio::awaitable<std::optional<ServerId>> ask_id(std::shared_ptr<Impl> impl, ServerId server);

    std::shared_ptr<Impl> impl_;
};

}  // namespace zabd::ops
