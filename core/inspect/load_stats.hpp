// What is known of the load on a server, by path and by client. loads.hpp says how exact it is.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::core {

struct PathLoad {
    std::string path;
    std::uint64_t reads = 0, writes = 0, bytes = 0;

    /// A KiB weighs as much as one use.
    [[nodiscard]] std::uint64_t weight() const { return reads + writes + bytes / 1024; }
    PathLoad& operator+=(const PathLoad& other) {
        reads += other.reads;
        writes += other.writes;
        bytes += other.bytes;
        return *this;
    }
};
struct PathLoads {
    std::vector<PathLoad> paths{};
    bool complete = true;  // false: paths with little use were dropped
};

/// Since the start. See loads.hpp.
struct NamespaceLoad {
    std::uint64_t reads = 0, read_bytes = 0, writes = 0, written_bytes = 0;

    NamespaceLoad& operator+=(const NamespaceLoad& other) {
        reads += other.reads;
        read_bytes += other.read_bytes;
        writes += other.writes;
        written_bytes += other.written_bytes;
        return *this;
    }
};
using NamespaceLoads = std::map<std::string, NamespaceLoad, std::less<>>;
inline constexpr std::string_view kOtherNamespaces = "(other)";

struct Usage {
    std::int64_t requests = 0;
    std::int64_t bytes = 0;  // of requests and of the replies to reads
    std::int64_t cost = 0;   // in units of core::Work

    Usage& operator+=(const Usage& other) {
        requests += other.requests;
        bytes += other.bytes;
        cost += other.cost;
        return *this;
    }
    static void fields(auto& self, auto&& visit) { visit(self.requests, self.bytes, self.cost); }
};

struct ClientLoad {
    SessionId session = SessionId::kNone;  // kNone: lookups
    std::string address{};                 // without the port
    std::vector<std::string> identities{};
    Usage usage{};
    PathLoads used{};  // is not among the fields

    /// Adds the usage of the same session from another time or server. The heavier part names the client, because a
    /// session may have moved, and an operator who closes it connects to it.
    void add(const ClientLoad& other) {
        if (other.usage.cost > usage.cost) {
            address = other.address;
            identities = other.identities;
        }
        usage += other.usage;
    }
    /// Equal for the same client. Without a session, its address and identities tell it from others.
    [[nodiscard]] std::string key() const {
        if (session != SessionId::kNone) return std::to_string(static_cast<std::int64_t>(session));
        auto text = address;
        for (const auto& identity : identities) text.append(" ").append(identity);
        return text;
    }
    static void fields(auto& self, auto&& visit) { visit(self.session, self.address, self.identities, self.usage); }
};

/// The periods begin at multiples of this since 1970, so they are the same on all members.
inline constexpr std::int64_t kLoadPeriodMs = 10'000;

struct PeriodLoads {
    WallTime begin{};
    std::vector<ClientLoad> clients{};  // the costliest, in no order
    Usage total{};                      // of all clients
    PathLoads used{};
};

}  // namespace zabd::core
