// Connects the core with the other servers: executes its outputs for links, and turns link events into inputs. Also
// streams snapshots to learners, and applies backpressure to a leader that sends faster than this server's disk writes.
//
// Threads   All calls come on the core thread. Each snapshot is read on a thread of its own.
#pragma once

#include "config/config.hpp"
#include "net/peer_links.hpp"
#include "server/data/storage_shell.hpp"
#include "server/ensemble/certificate_probes.hpp"
#include "server/ensemble/member_messages.hpp"
#include "server/ensemble/snapshot_reader.hpp"
#include "server/feed/core_feed.hpp"
#include "server/feed/server_stats.hpp"
#include "server/monitor/rate_limited_log.hpp"
#include "server/policy/leader_throttle.hpp"
#include "zab/configuration_tracker.hpp"

#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::server {

class PeerShell final : public net::PeerEvents {
public:
    /// All arguments must outlive the object. `ticket_keys` are shared with the members; null: there are none.
    PeerShell(boost::asio::io_context& io, const config::Ensemble& ensemble, const net::PeerLinksOptions& security,
              tls::TicketKeys* ticket_keys, CoreFeed& feed, StorageShell& storage, RateLimitedLog& log,
              MemberMessages::Deliver deliver);

    /// Listens on the quorum port and on the election port.
    Result<void> listen();
    void set_members(const config::Ensemble& ensemble, const zab::ConfigurationTracker& members);
    /// Without reconfiguration, also admits the stored voters that the file omits. They change only with an epoch,
    /// so call it after listen() and with each role.
    void follow_lists(const config::Ensemble& ensemble, const zab::ConfigurationTracker& members);
    /// Closes all links. From now on the core gets no more inputs from here, not even PeerClosed for these links.
    void stop();

    void send(LinkId link, std::string_view bytes);
    void send_election(const core::SendElection& output, std::string_view payload);
    [[nodiscard]] MemberMessages& messages() { return messages_; }
    [[nodiscard]] LeaderThrottle& throttle() { return throttle_; }
    /// Packets wait from here until flush().
    void cork();
    void flush();
    /// Why the other members cannot connect to this one yet; empty: they can.
    [[nodiscard]] std::string obstacle() const { return links_ ? links_->listen_error() : std::string(); }
    /// Recent errors in reaching other members, formatted as " (error; error)". Empty: there were none.
    [[nodiscard]] std::string obstacles() const;
    void add_stats(ServerStats& stats) const {
        stats.members_heard = heard_;
        stats.plaintext_members = messages_.plaintext_peers();
    }
    void add_warnings(wire::HealthRecord& record) const { certificate_probes_.add_warnings(record); }
    void execute(const core::WrongPeer& output);
    void execute(const core::DialLeader& output);
    void execute(const core::KeepStandby& output);
    void execute(const core::CloseLink& output);
    void execute(const core::OpenSnapshot& output);
    void execute(const core::AwaitDrained& output);
    void execute(const core::StreamSnapshot& output);

private:
    // net::PeerEvents
    void on_election_frame(ServerId from, std::string_view payload) override;
    void on_stranger_frame(ServerId from, std::string_view payload) override;
    void on_election_link(ServerId peer, bool up) override;
    void on_peer_opened(LinkId link, bool dialled) override;
    void on_peer_unreachable() override;
    void on_peer_bytes(LinkId link, std::string_view bytes) override;
    void on_peer_closed(LinkId link) override;
    void on_peer_drained(LinkId link) override;
    void on_peer_warning(const net::PeerWarning& warning) override;
    void on_turn_end() override;

    [[nodiscard]] LeaderThrottle::Written written() const {
        return {storage_.zxid_durable(), storage_.install_queue_bytes()};
    }
    void track_members(const config::Ensemble& ensemble);
    void await_disk();
    void forget(LinkId link);

    /// A snapshot for a learner. Both pointers are empty until it is open; `reader` is set while it is streamed.
    struct Snapshot {
        std::unique_ptr<storage::SnapshotSource> source;
        std::unique_ptr<SnapshotReader> reader;
    };
    void snapshot_opened(LinkId link, std::unique_ptr<storage::SnapshotSource> source);
    void close_snapshot(std::unique_ptr<storage::SnapshotSource> source);
    void snapshot_streamed(LinkId link);
    void drop_snapshot(LinkId link);

    boost::asio::io_context& io_;
    CoreFeed& feed_;
    StorageShell& storage_;
    RateLimitedLog& log_;
    std::optional<net::PeerLinks> links_;  // empty after stop()
    MemberMessages messages_;
    CertificateProbes certificate_probes_;
    MembersHeard heard_;  // has an entry for each member, and for no guest
    std::map<ServerId, wire::EnsembleServer> omitted_voters_;
    std::map<LinkId, Snapshot> snapshots_;
    LeaderThrottle throttle_;
    boost::asio::steady_timer hold_timer_{io_};
    struct Obstacle {
        std::chrono::steady_clock::time_point met;
        std::string text;
    };
    std::map<std::string, Obstacle> obstacles_;  // by the member's id; "": the last one that is about another server
    /// Stopped readers whose threads may still wait for the disk.
    std::vector<std::unique_ptr<SnapshotReader>> readers_stopping_;
};

}  // namespace zabd::server
