// Rate-limits log lines about events that may come in floods: the first event is logged, repetitions are only counted.
//
// Rules     The first event of a kind about a subject (an address, a server) is logged at once. Later ones are counted.
//           The count is logged after one minute, then after two, four and so on, at most an hour apart. After a pause
//           without any event, the next one is logged at once again.
// Bounds    kSubjectsMax subjects for each kind. Events about further subjects share one entry.
// Time      The caller passes the time. An event that is only counted costs one look-up, and its text is not composed.
#pragma once

#include "base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::server {

enum class LogTopic : std::uint8_t {
    kClientOverLimit,  // a limit of connections is reached
    kClientRequestTooLong,
    kClientProtocol,  // TLS, HTTP or an invalid frame on the client port
    kClientAhead,     // the client has seen a newer zxid than this server has
    kClientPassword,  // wrong password for a session
    kClientPasswordIgnored,
    kClientAuthentication,
    kClientLogin,  // by SASL
    kClientLoginLimit,
    kClientNotReading,
    kClientAccess,  // a tenant or an ACL refuses a request
    kClientLimit,   // base/limit.hpp
    kOverMemory,    // the process takes more than its limit
    kReconfigRefused,
    kClientPortMove,  // the port that a reconfig has named cannot be opened
    kOwnName,         // this server's host name does not resolve to this machine yet
    kPeerUnreachable,
    kPeerNotAServer,     // something else than a server connected to the election port
    kPeerNotConfigured,  // a server that is not in the configuration
    kPeerOurId,          // another server has this server's id
    kPeerHandshake,      // TLS or SASL with another server failed
    kPeerLacksFeature,   // another server is too old for something
    kPeerPort,           // a port for other servers cannot be opened, and this server runs without it
};

class LogRateLimiter {
public:
    static constexpr Millis kPauseMin{60'000};
    static constexpr Millis kPauseMax{3'600'000};
    static constexpr std::size_t kSubjectsMax = 16;

    /// Returns the line to log now. nullopt: the event was only counted. `text` composes the line, without the count.
    std::optional<std::string> add(LogTopic kind, std::string_view subject, Instant now,
                                   const std::function<std::string()>& text);
    /// Returns a line for each count that is due. Call it about every second.
    [[nodiscard]] std::vector<std::string> due(Instant now);

private:
    struct Entry {
        std::string text;
        Instant logged{};
        Millis pause = kPauseMin;
        std::uint64_t count = 0;  // since `logged`
        bool shared = false;      // by all subjects beyond kSubjectsMax

        [[nodiscard]] bool due(Instant now) const { return now - logged >= pause; }
    };
    using Subjects = std::map<std::string, Entry, std::less<>>;

    std::map<LogTopic, Subjects> entries_;
};

}  // namespace zabd::server
