// Which server the client tries next, and how long it pauses first.
//
// Effects   none. The time is an argument, and random choices follow from the seed.
//
// - The client tries the servers round-robin. After each full round without success, it backs off: for at most a
//   quarter of its time without a server, and at most a quarter of the session timeout.
// - Before each round the client resolves its names. Each address of a name that stands for several servers has its own
//   turn. The server that the client has just lost has the last turn.
// - The members in /zookeeper/config replace the servers of the connection string. Those are added again after a failed
//   round, because all known members may have been replaced while the client was disconnected.
// - With Options::prefer_near, a race decides which of a round's remaining servers is next. The server that the client
//   has just lost is left out of the first round's races, because it may accept connections and still not answer.
#pragma once

#include "base/time.hpp"
#include "client/hosts.hpp"
#include "client/options.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::client {

class HostRotation {
public:
    /// `options` must outlive the object. If `given` is empty, only hosts() may be called.
    HostRotation(const std::vector<Host>& given, const Options& options, std::uint64_t seed);

    /// The servers, in the order in which they are tried.
    [[nodiscard]] const std::vector<Host>& hosts() const { return hosts_; }
    /// The hosts of the connection string or the members, before their lookup.
    [[nodiscard]] const std::vector<Host>& names() const { return names_; }
    /// If true, resolve names() and call set_servers().
    [[nodiscard]] bool round_begins() const { return tried_ == 0; }
    /// `servers` are what names() stand for now. A name that does not occur in them keeps its former servers.
    void set_servers(const std::vector<Host>& servers);

    /// Begins an attempt to connect.
    [[nodiscard]] Host next(Instant now);
    /// The last attempt has connected to this IP address, by which set_servers() recognizes a lost server.
    void reached(std::string address) { current_.address = std::move(address); }
    /// The server of the last attempt has served the client, so the next attempt is the first again.
    void served();
    /// The next attempt goes to this server, if it is among hosts().
    void prefer(const Host& host) { preferred_ = host; }

    /// The servers that should race for the next attempt; empty: there is no choice.
    [[nodiscard]] std::vector<Host> candidates() const;
    /// The next attempt goes to this one of candidates(). The others keep their turn in this round.
    void race_won(const Host& host);
    /// No candidate has accepted a connection, so the rest of the round has no races.
    void race_failed() { races_ = false; }

    /// The number of the last attempt's round, from 0.
    [[nodiscard]] std::size_t round() const { return round_; }
    /// How long the last attempt waits for the reply to its connect request. Call it between next() and served().
    [[nodiscard]] Millis handshake_timeout(Millis session_timeout) const;
    /// If true, pause for backoff() and then call restore_given().
    [[nodiscard]] bool round_has_failed() const { return tried_ >= hosts_.size(); }
    [[nodiscard]] Millis backoff(Instant now, Millis session_timeout);
    /// Also begins the next round.
    void restore_given();

    /// See hosts_in().
    [[nodiscard]] std::vector<Host> members_in(std::string_view config_text) const;
    /// The connected server is this member, although the client has dialled it by another name.
    void connected_to_member(const Host& member);
    /// Uses the members in this text of /zookeeper/config, if it has any. True: the client should move to another one.
    [[nodiscard]] bool set_members(std::string_view config_text);
    /// When to move: a random time within a quarter of the timeout, so that not all clients move at once.
    [[nodiscard]] Millis move_delay(Millis session_timeout) { return random_up_to(session_timeout / 4); }

private:
    void end_failed_round();
    void replace_hosts(std::vector<Host> hosts);
    [[nodiscard]] bool was_just_lost(const Host& host) const;
    [[nodiscard]] Millis random_up_to(Millis limit);

    const Options& options_;
    std::vector<Host> configured_;   // in the connection string
    std::vector<Host> members_;      // as they were read last; before that, the given ones
    std::vector<Host> names_;        // members_, and after a failed round configured_ too
    std::vector<Host> hosts_;        // the servers that names_ stand for
    std::size_t next_ = 0;           // index in hosts_
    std::optional<Host> preferred_;  // to connect to next: it has a quorum, or too few clients
    Host current_;                   // of the last attempt
    std::size_t round_ = 0;          // failed rounds since a server last served the client
    std::size_t tried_ = 0;          // attempts in this round
    Instant disconnected_since_{};   // start of the first round
    std::optional<Host> last_served_;
    bool races_ = true;  // in this round
    std::mt19937_64 random_;
};

/// The servers in the text of /zookeeper/config. Empty: the members are fixed, or the text is invalid. If a line has
/// no port for this client, that of the first server in `given` is taken. But a client without TLS leaves out a server
/// whose line has only a secure port.
[[nodiscard]] std::vector<Host> hosts_in(std::string_view config_text, const std::vector<Host>& given, bool tls);

/// The server to which a client of `current` moves; nullopt: it stays. `after` is not empty.
/// If clients were spread evenly before, they are afterwards, and no more of them move than that needs. See Shraer,
/// Reed, Malkhi, Junqueira: Dynamic Reconfiguration of Primary/Backup Clusters (2012), section 4.
[[nodiscard]] std::optional<Host> rebalanced(const Host& current, const std::vector<Host>& before,
                                             const std::vector<Host>& after, std::mt19937_64& random);

}  // namespace zabd::client
