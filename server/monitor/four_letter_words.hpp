// The answers to the four-letter words, in ZooKeeper's text formats, so that existing monitoring tools can parse them.
//
// Effects   None. The texts depend only on the arguments.
// Source    ZooKeeper's tree has a second root, with an empty path. The texts count it too, so their node counts are
//           higher by one than the core's, and equal to those of a ZooKeeper server with the same content.
// Format    Times are in ms, dates in UTC.
#pragma once

#include "config/config.hpp"
#include "core/inspect/inspect.hpp"
#include "core/status.hpp"
#include "server/feed/server_stats.hpp"
#include "server/system/process.hpp"
#include "wire/health_record.hpp"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::server {

/// Length in bytes of the argument that follows the word. nullopt: there is no such word.
[[nodiscard]] std::optional<std::size_t> word_argument_bytes(std::string_view word);
/// Whether the configuration allows the word. srvr, admn and hlth are always allowed, and "*" allows all words.
[[nodiscard]] bool word_enabled(std::string_view word, const std::set<std::string>& enabled);
[[nodiscard]] std::string not_enabled_text(std::string_view word);
/// False for most words while this server serves no requests, as during an election. Answer not_serving_text() then.
[[nodiscard]] bool word_answerable(std::string_view word, const core::Status& status);
[[nodiscard]] std::string not_serving_text();

/// `self`: the id of a member of an ensemble. It makes a last line that ZooKeeper does not have, so that other members
/// can tell who answers; the whitelist may forbid `conf`, which has the id too.
[[nodiscard]] std::string srvr_text(const core::Status& status, const ServerStats& stats,
                                    std::optional<ServerId> self = std::nullopt);
/// zabd's own four-letter word: the answer to srvr, the lines of `configuration`, and the health record.
[[nodiscard]] std::string hlth_text(const core::Status& status, const ServerStats& stats,
                                    const wire::HealthRecord& health, std::string_view configuration = {});
/// An answer with a line for each connection.
struct ConnectionsText {
    std::string begin;
    std::string end;
    /// The connection that sent the word. Its line counts the word as a received packet, and shows [0] instead of [1],
    /// because the server no longer reads from it.
    ConnectionId asker = ConnectionId::kNone;
    bool with_sessions = false;

    [[nodiscard]] std::string lines(const std::vector<core::ConnectionStatus>& connections) const;
    [[nodiscard]] std::string full_text(const std::vector<core::ConnectionStatus>& all) const {
        return begin + lines(all) + end;
    }
};
[[nodiscard]] ConnectionsText stat_text(const core::Status& status, const ServerStats& stats, ConnectionId asker);
[[nodiscard]] ConnectionsText cons_text(ConnectionId asker);
[[nodiscard]] std::string mntr_text(const core::Status& status, const ServerStats& stats);
/// zabd's own four-letter word, by which zabctl finds the HTTP endpoint. `port`: where that listens; 0: it does not.
[[nodiscard]] std::string admn_text(const config::AdminConfig& admin, std::uint16_t port, bool serving);
[[nodiscard]] std::string isro_text(const core::Status& status);
[[nodiscard]] std::string conf_text(const config::Config& config, const ServerStats& stats);
[[nodiscard]] std::string envi_text(const Environment& environment);
[[nodiscard]] std::string dirs_text(const ServerStats& stats);
/// dump has three parts: this, the ephemerals as by_session_text(), and dump_end_text().
[[nodiscard]] std::string dump_begin_text(const core::SessionsStatus& sessions);
/// `sessionless_timeout`: how long a connection may stay open without a session.
[[nodiscard]] std::string dump_end_text(const core::SessionsStatus& sessions,
                                        const std::vector<core::ConnectionStatus>& connections,
                                        Millis sessionless_timeout);
[[nodiscard]] std::string wchs_text(const znode::Watches::DataCounts& watches);
/// A slice of wchc, or of dump, whose headings end with a colon. `last`: the session of the previous slice's last
/// entry, and then of this one's.
[[nodiscard]] std::string by_session_text(const core::SessionPaths& slice, std::string_view heading_end,
                                          SessionId& last);
/// A slice of wchp.
[[nodiscard]] std::string by_path_text(const core::PathSessions& slice);
[[nodiscard]] std::string hash_text(const std::vector<core::DigestSample>& samples);

}  // namespace zabd::server
