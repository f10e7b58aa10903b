#include "server/ensemble/peer_shell.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "server/system/process.hpp"
#include "server/system/server_log.hpp"

#include <boost/asio/post.hpp>

#include <utility>

namespace zabd::server {
namespace {

/// Enough for about one second. A ZooKeeper leader opens its quorum port only when it has won the election, and before
/// that it waits 200 ms for other votes.
constexpr int kLeaderAttempts = 20;
/// Longer than the longest pause between two attempts to reach a member.
constexpr std::chrono::seconds kObstacleAge{60};

/// A server listens at its former address until the change is committed.
std::vector<net::PeerAddress> addresses_of(const config::Ensemble& ensemble,
                                           std::map<ServerId, wire::EnsembleServer> further) {
    auto servers = ensemble.servers;
    servers.emplace(ensemble.self, ensemble.own());
    servers.merge(further);
    std::vector<net::PeerAddress> addresses;
    addresses.reserve(servers.size());
    for (const auto& [id, server] : servers)
        addresses.push_back({id, server.quorum_endpoints(), server.election_endpoints()});
    return addresses;
}

net::PeerLinksOptions links_options(const config::Ensemble& ensemble, net::PeerLinksOptions options) {
    options.self = ensemble.self;
    options.listen_on_all = ensemble.listen_on_all_ips;
    options.leader_attempts = kLeaderAttempts;
    options.peers = addresses_of(ensemble, {});
    return options;
}

LogTopic kind_of(net::PeerWarning::Kind kind) {
    switch (kind) {
        using enum net::PeerWarning::Kind;
        case kUnreachable: return LogTopic::kPeerUnreachable;
        case kNotAServer: return LogTopic::kPeerNotAServer;
        case kNotConfigured: return LogTopic::kPeerNotConfigured;
        case kOurId: return LogTopic::kPeerOurId;
        case kCannotListen: return LogTopic::kPeerPort;
        case kHandshake: break;
    }
    return LogTopic::kPeerHandshake;
}

}  // namespace

PeerShell::PeerShell(boost::asio::io_context& io, const config::Ensemble& ensemble,
                     const net::PeerLinksOptions& security, tls::TicketKeys* ticket_keys, CoreFeed& feed,
                     StorageShell& storage, RateLimitedLog& log, MemberMessages::Deliver deliver)
    : io_(io),
      feed_(feed),
      storage_(storage),
      log_(log),
      messages_(
          ensemble.self,
          [this](ServerId peer, std::string_view frame) { return links_ && links_->post_election(peer, frame); },
          std::move(deliver),
          [this, ticket_keys](ServerId peer) {
              return links_ && links_->is_verified_member(peer) ? ticket_keys : nullptr;
          }),
      certificate_probes_(io, security.tls, [this](ServerId peer) { return messages_.takes_messages(peer); }) {
    links_.emplace(io, links_options(ensemble, security), *this);
    track_members(ensemble);
}

Result<void> PeerShell::listen() { return links_->listen(); }

void PeerShell::set_members(const config::Ensemble& ensemble, const zab::ConfigurationTracker& members) {
    if (links_) links_->set_peers(addresses_of(ensemble, members.further_servers()));
    track_members(ensemble);
}

void PeerShell::follow_lists(const config::Ensemble& ensemble, const zab::ConfigurationTracker& members) {
    if (!links_ || !members.fixed()) return;
    auto omitted = members.further_servers();
    std::erase_if(omitted, [&](const auto& line) { return ensemble.servers.contains(line.first); });
    if (std::exchange(omitted_voters_, omitted) != omitted) links_->set_peers(addresses_of(ensemble, omitted));
}

void PeerShell::track_members(const config::Ensemble& ensemble) {
    std::erase_if(heard_, [&](const auto& entry) { return !ensemble.servers.contains(entry.first); });
    for (const auto& [member, line] : ensemble.servers) heard_.try_emplace(member);
    certificate_probes_.set_members(addresses_of(ensemble, {}));
}

void PeerShell::stop() {
    links_.reset();
    certificate_probes_.stop();
    while (!snapshots_.empty()) drop_snapshot(snapshots_.begin()->first);
}

// --- outputs ---------------------------------------------------------------------------------------------------------

void PeerShell::send(LinkId link, std::string_view bytes) {
    if (links_) links_->send(link, bytes);
}

void PeerShell::send_election(const core::SendElection& output, std::string_view payload) {
    if (!links_) return;
    if (output.stranger) return links_->answer_stranger(output.to, payload);
    output.if_idle ? links_->offer_election(output.to, payload) : links_->send_election(output.to, payload);
}

void PeerShell::cork() {
    if (links_) links_->cork();
}

void PeerShell::flush() {
    if (links_) links_->flush();
}

void PeerShell::execute(const core::WrongPeer& output) {
    if (!links_) return;
    links_->disown(output.dialled);
    on_peer_warning({.kind = net::PeerWarning::Kind::kUnreachable,
                     .about = std::to_string(config::number_of(output.dialled)),
                     .text = "cannot reach " + zab::server_name(output.dialled) + ": " +
                             zab::server_name(output.reached) +
                             " answers at its address. If that lasts, check DNS, the server lines and myid"});
}

void PeerShell::execute(const core::DialLeader& output) {
    if (links_) links_->dial_leader(output.leader);
}

void PeerShell::execute(const core::KeepStandby& output) {
    if (links_) links_->keep_standby(output.server);
}

void PeerShell::execute(const core::CloseLink& output) {
    if (!links_) return;
    if (!output.reason.empty())
        log_info("closed link={}: {}", static_cast<std::uint64_t>(output.link), printable(output.reason));
    links_->close(output.link);
    forget(output.link);
}

void PeerShell::forget(LinkId link) {
    drop_snapshot(link);
    throttle_.on_closed(link);
}

void PeerShell::execute(const core::OpenSnapshot& output) {
    if (!links_) return;
    snapshots_[output.link] = {};
    storage_.open_snapshot([this, link = output.link](auto source) { snapshot_opened(link, std::move(source)); });
}

void PeerShell::execute(const core::AwaitDrained& output) {
    if (links_) links_->await_drained(output.link);
}

void PeerShell::execute(const core::StreamSnapshot& output) {
    const auto snapshot = snapshots_.find(output.link);
    if (snapshot == snapshots_.end()) return;  // the link was closed, which the core learns from PeerClosed
    ZABD_ASSERT(snapshot->second.source != nullptr);
    const auto link = output.link;
    auto& reader = snapshot->second.reader;
    reader = std::make_unique<SnapshotReader>(std::move(snapshot->second.source), [this, link] {
        boost::asio::post(io_, [this, link] {
            if (links_) links_->resume_stream(link);
        });
    });
    links_->send_stream(
        link, [&from = *reader](std::string& chunk) { return from.pull(chunk); },
        [this, link] { snapshot_streamed(link); });
}

// --- snapshots -------------------------------------------------------------------------------------------------------

void PeerShell::snapshot_opened(LinkId link, std::unique_ptr<storage::SnapshotSource> source) {
    const auto snapshot = snapshots_.find(link);
    if (snapshot == snapshots_.end()) return close_snapshot(std::move(source));
    if (source) {
        const auto zxid = source->zxid();
        snapshot->second.source = std::move(source);
        feed_.submit(core::SnapshotOpened{link, zxid});
    } else {
        snapshots_.erase(snapshot);
        links_->close(link);
        feed_.submit(core::PeerClosed{link});
    }
    feed_.finish_batch();
}

/// Does not wait for a read that is in progress: the reader is destroyed later.
void PeerShell::drop_snapshot(LinkId link) {
    std::erase_if(readers_stopping_, [](const auto& reader) { return reader->finished(); });
    const auto snapshot = snapshots_.find(link);
    if (snapshot == snapshots_.end()) return;
    if (auto& reader = snapshot->second.reader) {
        reader->stop();
        readers_stopping_.push_back(std::move(reader));
    }
    close_snapshot(std::move(snapshot->second.source));
    snapshots_.erase(snapshot);
}

/// On a reader's thread, because closing touches the checkpoint's files.
void PeerShell::close_snapshot(std::unique_ptr<storage::SnapshotSource> source) {
    if (source) readers_stopping_.emplace_back(std::make_unique<SnapshotReader>(std::move(source), [] {}))->stop();
}

void PeerShell::snapshot_streamed(LinkId link) {
    drop_snapshot(link);
    feed_.submit(core::SnapshotStreamed{link});
    feed_.finish_batch();
}

void PeerShell::await_disk() {
    const bool held = throttle_.poll(written(), instant_of(std::chrono::steady_clock::now()));
    links_->hold_input(throttle_.leader_link(), held);
    if (!held) return;
    hold_timer_.expires_after(LeaderThrottle::kPollInterval);
    hold_timer_.async_wait([this](const boost::system::error_code& error) {
        if (error || !links_) return;
        if (const auto input = throttle_.keep_alive(instant_of(std::chrono::steady_clock::now()))) {
            feed_.submit(*input);
            feed_.finish_batch();
        }
        if (links_) await_disk();
    });
}

// --- events ----------------------------------------------------------------------------------------------------------

void PeerShell::on_turn_end() {
    feed_.finish_batch();
    if (links_ && throttle_.reading() && throttle_.full(written())) await_disk();
}

void PeerShell::on_election_frame(ServerId from, std::string_view payload) {
    if (!messages_.on_frame(from, payload)) feed_.submit(core::ElectionFrame{from, payload});
    if (const auto heard = heard_.find(from); heard != heard_.end())
        heard->second = messages_.takes_messages(from) ? std::optional(wall_now()) : std::nullopt;
}

void PeerShell::on_stranger_frame(ServerId from, std::string_view payload) {
    feed_.submit(core::ElectionFrame{.from = from, .payload = payload, .stranger = true});
}

void PeerShell::on_election_link(ServerId peer, bool up) {
    if (up) obstacles_.erase(std::to_string(static_cast<int>(peer)));
    messages_.on_link(peer, up);
    feed_.submit(core::ElectionLink{peer, up});
}

void PeerShell::on_peer_opened(LinkId link, bool dialled) {
    if (dialled) throttle_.on_dialled(link);
    feed_.submit(core::PeerOpened{link, dialled, links_->exposed(link)});
}

void PeerShell::on_peer_unreachable() { feed_.submit(core::DialFailed{}); }

void PeerShell::on_peer_bytes(LinkId link, std::string_view bytes) { feed_.submit(core::PeerBytes{link, bytes}); }

void PeerShell::on_peer_closed(LinkId link) {
    forget(link);
    feed_.submit(core::PeerClosed{link});
}

void PeerShell::on_peer_drained(LinkId link) { feed_.submit(core::LinkDrained{link}); }

void PeerShell::on_peer_warning(const net::PeerWarning& warning) {
    log_.warn(kind_of(warning.kind), warning.about, [&] { return warning.text; });
    if (warning.kind == net::PeerWarning::Kind::kCannotListen) return;  // this server does without that port
    // Members are few, but anybody may connect: of other kinds only the last one is kept.
    const bool member = warning.kind == net::PeerWarning::Kind::kUnreachable;
    obstacles_[member ? warning.about : ""] = {std::chrono::steady_clock::now(), warning.text};
}

std::string PeerShell::obstacles() const {
    std::string text;
    for (const auto& [about, obstacle] : obstacles_)
        if (std::chrono::steady_clock::now() - obstacle.met < kObstacleAge)
            text += (text.empty() ? " (" : "; ") + obstacle.text;
    return text.empty() ? text : text + ")";
}

}  // namespace zabd::server
