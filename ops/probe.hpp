// Asks a server for its state with the four-letter word srvr, which needs no session and no quorum. Every ZooKeeper
// server answers it, and it cannot be disabled.
//
// Bounds    An answer is cut off after kProbeBytesMax. Its texts are untrusted, and are made printable.
#pragma once

#include "base/ids.hpp"
#include "client/hosts.hpp"
#include "client/options.hpp"
#include "client/types.hpp"
#include "wire/health_record.hpp"
#include "wire/server_lines.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::ops {

inline constexpr std::size_t kProbeBytesMax = 32 << 10;

/// A server's answer to srvr or hlth. nullopt: the field was missing or invalid.
struct SrvrAnswer {
    std::string role;  // "leader", "follower", "observer", "standalone", "read-only"; "looking": does not serve clients
    std::optional<Zxid> zxid{};
    std::optional<std::uint64_t> connections{};  // in a Probe: without the probe's own
    std::optional<std::uint64_t> outstanding{};
    std::optional<std::uint64_t> nodes{};
    std::optional<std::string> latency_ms{};  // as the server writes it: "min/avg/max"
    std::optional<double> latency_avg_ms{};
    std::optional<std::string> version{};            // its first 80 bytes
    std::optional<ServerId> id{};                    // ZooKeeper does not report it
    std::optional<wire::HealthRecord> health{};      // only in an answer to hlth
    std::optional<std::uint64_t> tree_bytes_free{};  // likewise
    std::string configuration{};                     // likewise: /zookeeper/config, if every client may read it

    [[nodiscard]] bool looking() const { return role == "looking"; }
    /// False also if the answer has no version.
    [[nodiscard]] bool is_zookeeper() const { return version && !version->contains("zabd"); }
    /// It is a member of an ensemble that has a quorum.
    [[nodiscard]] bool in_quorum() const { return role == "leader" || role == "follower" || role == "observer"; }
    /// Why the server rejects writes; empty if it accepts them. Without a health record, this is inferred from the
    /// role.
    [[nodiscard]] std::string refusal() const;
};

/// Parses the answer of zabd or ZooKeeper. nullopt: it is something else.
[[nodiscard]] std::optional<SrvrAnswer> parse_srvr(std::string_view text);
/// The id of a server in its answer to conf. nullopt: it has none.
[[nodiscard]] std::optional<ServerId> id_in_conf(std::string_view text);

/// Where to ask a member. With `tls`, its secure port comes first. nullopt: its line has no port for this client.
[[nodiscard]] std::optional<client::Host> client_host(const wire::EnsembleServer& member, bool tls = false);

struct Probe {
    std::string error{};                 // why the server was not reached; empty: it has replied
    std::optional<SrvrAnswer> answer{};  // nullopt: it was not reached, or its reply is not one to srvr
    bool timed_out = false;
};

/// What the caller expects at an address.
enum class ServerKind : std::uint8_t { kUnknown, kZabd };

[[nodiscard]] boost::asio::awaitable<Probe> probe(client::Host host, client::Millis timeout,
                                                  std::optional<client::Tls> tls = {});
/// As probe(), but with the four-letter word hlth. ZooKeeper logs unknown words, so a server of unknown kind gets srvr
/// first, which costs one round trip. Waits for up to `timeout` more while the server checks its files.
[[nodiscard]] boost::asio::awaitable<Probe> probe_health(client::Host host, client::Millis timeout,
                                                         std::optional<client::Tls> tls,
                                                         ServerKind kind = ServerKind::kUnknown);

}  // namespace zabd::ops
