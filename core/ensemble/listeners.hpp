// The ports on which one server listens, how its server line changes them, and which of them collide.
//
// A server opens its ports by this table (config/listeners.hpp). A leader applies the same rules to each line
// of a reconfig.
//
// Rules     A client port moves when the line names another one than before. A port that the line no longer names
//           stays, unless it could not be opened. The plain port also closes when only a secure one is left in the
//           line.
#pragma once

#include "wire/server_lines.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace zabd::core {

struct Listener {
    /// Of two that collide, the earlier kind gets the port.
    enum class Kind : std::uint8_t {
        kElection,
        kQuorum,
        kSecureClient,
        kClient,
        kAdmin,
        kTeams,
        kSecureMetrics,
        kMetrics,
        kObservers
    };

    Kind kind{};
    std::string address{};   // empty: all addresses
    std::uint16_t port = 0;  // 0: a free one
    bool wanted = true;      // false: a client port that is off, and keeps its address for a later line
    bool required = true;    // false: the server starts without it, so it loses any collision

    [[nodiscard]] bool is_for_clients() const { return kind == Kind::kClient || kind == Kind::kSecureClient; }
    /// Its key in zoo.cfg, if it has one.
    [[nodiscard]] std::string name() const;
    friend bool operator==(const Listener&, const Listener&) = default;
};

struct Listeners {
    Listener client{.kind = Listener::Kind::kClient, .wanted = false};
    Listener secure_client{.kind = Listener::Kind::kSecureClient, .wanted = false};
    std::vector<Listener> http{};
    std::optional<wire::EnsembleServer> line{};
    std::uint16_t observer_port = 0;  // 0: none
    bool members_on_all_addresses = false;
    bool stays_standalone = false;  // it needs no ports for members
    bool takes_learners = true;     // false: of its line, it opens only the election port
    bool has_client_tls = true;     // it has the stores for a secure client port

    void follow(const wire::EnsembleServer& next);
    /// Those that are wanted, in the order in which they get their ports.
    [[nodiscard]] std::vector<Listener> all() const;
    /// Why one of all() cannot be opened; empty: nothing in this table is against it.
    [[nodiscard]] std::string why_closed(const Listener& listener) const;
    /// Why the line would close a port; empty: it would not, or only one that is closed already.
    [[nodiscard]] std::string objection_to(const wire::EnsembleServer& next) const;
};

}  // namespace zabd::core
