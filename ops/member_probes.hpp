// Probes the members of an ensemble at their client ports, for callers that ask again and again.
//
// Identity  zabd tells its id in srvr. ZooKeeper tells it in conf, if its whitelist allows that word; it is asked when
//           the server begins to answer. An answer without an id counts as the member's, because it came from the only
//           member that the configuration has at this address.
// Queries   probe_results() probes all members at the same time, but not more often than every kAgeMax.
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
    std::optional<SrvrAnswer> answer;  // nullopt: none of this member
    bool other_answers = false;        // another server is there
};
using ProbeResults = std::map<ServerId, ProbeResult>;

class MemberProbes {
public:
    using Clock = std::chrono::steady_clock;
    static constexpr std::chrono::milliseconds kAgeMax{1000};
    static constexpr std::chrono::milliseconds kAnswerTimeout{1000};  // of a word
    static constexpr std::chrono::seconds kIdAgeMax{10};

    /// `io` must outlive the object.
    MemberProbes(boost::asio::io_context& io, std::map<ServerId, wire::Endpoint> members);
    ~MemberProbes();
    MemberProbes(const MemberProbes&) = delete;
    MemberProbes& operator=(const MemberProbes&) = delete;

    /// For later sightings.
    void set_members(std::map<ServerId, wire::Endpoint> members);
    /// One of each member, at most kAgeMax old when it was asked for.
    [[nodiscard]] boost::asio::awaitable<ProbeResults> probe_results();

private:
    struct Impl;
    void ask_all();
    static boost::asio::awaitable<void> ask_one(std::shared_ptr<Impl> impl, ServerId server);
    static boost::asio::awaitable<std::optional<ServerId>> ask_id(std::shared_ptr<Impl> impl, ServerId server);

    std::shared_ptr<Impl> impl_;
};

}  // namespace zabd::ops
