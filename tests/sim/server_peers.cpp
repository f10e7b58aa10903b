// The peers of a simulated server: between its core and the mesh.
#include "tests/sim/planted_inputs.hpp"
#include "tests/sim/planted_state.hpp"
#include "tests/sim/server.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace zabd::sim {

namespace {

constexpr std::size_t kSliceBytesMax = 2000;
constexpr Duration kSliceMax = milliseconds(5);

}  // namespace

// --- in --------------------------------------------------------------------------------------------------------------

void Server::on_peer_opened(LinkId link, bool dialled, ServerId peer) {
    peers_[link].server = peer;
    input([this, link, dialled] {
        if (!peers_.contains(link)) return;
        if (dialled) throttle_.on_dialled(link);
        step(core::PeerOpened{link, dialled});
    });
}

void Server::on_peer_unreachable() {
    input([this] { step(core::DialFailed{}); });
}

void Server::on_peer_bytes(LinkId link, std::string bytes) {
    input([this, link, bytes = std::move(bytes)] {
        const auto peer = peers_.find(link);
        if (peer == peers_.end()) return;
        peer->second.unread += bytes;
        read_link(link);
    });
}

void Server::read_link(LinkId link) {
    const auto peer = peers_.find(link);
    if (peer == peers_.end() || peer->second.held) return;
    const auto bytes = std::exchange(peer->second.unread, {});
    step(core::PeerBytes{link, bytes});
    if (throttle_.reading() && throttle_.full({sequencer_.zxid_durable()})) await_disk();
}

void Server::await_disk() {
    const bool held = throttle_.poll({sequencer_.zxid_durable()}, now().monotonic);
    if (const auto link = throttle_.leader_link(); link != LinkId::kNone) {
        auto& leader = peers_.at(link);
        if (std::exchange(leader.held, held) != held)
            stage_.trace.event("server {} {} link {}", number(id()), held ? "holds" : "resumes", number(link));
        if (!leader.unread.empty()) read_link(link);
    }
    if (!held) return;
    after(server::LeaderThrottle::kPollInterval, [this] {
        input([this] {
            if (const auto empty = throttle_.keep_alive(now().monotonic)) step(*empty);
            await_disk();
        });
    });
}

void Server::on_peer_closed(LinkId link) {
    input([this, link] {
        throttle_.on_closed(link);
        if (peers_.erase(link) != 0) step(core::PeerClosed{link});
    });
}

void Server::on_peer_drained(LinkId link) {
    input([this, link] {
        if (peers_.contains(link)) step(core::LinkDrained{link});
    });
}

void Server::on_election(ServerId from, std::string payload) {
    input([this, from, payload = std::move(payload)] { step(core::ElectionFrame{from, payload}); });
}

void Server::on_election_link(ServerId peer, bool up) {
    input([this, peer, up] { step(core::ElectionLink{peer, up}); });
}

void Server::hear_of_leader() {
    const auto status = core().inspect().status();
    if (!status.serving || status.state == core::ServerState::kLeading) return;
    const auto found =
        std::ranges::find_if(peers_, [&](const auto& one) { return one.second.server == status.leader; });
    if (found == peers_.end()) return;
    std::string ping;
    wire::encode(ping, {.type = wire::PacketType::kPing, .zxid = Zxid{}, .data = {}});
    after(Duration(0), [this, link = found->first, ping] { on_peer_bytes(link, ping); });
}

// --- out -------------------------------------------------------------------------------------------------------------

void Server::execute(core::DialLeader& output) { mesh_.dial(id(), output.leader); }
void Server::execute(core::KeepStandby& output) { mesh_.keep_standby(id(), output.server); }

void Server::execute(core::SendToPeer& output) {
    const auto found = peers_.find(output.link);
    if (found == peers_.end()) return;
    const auto to = found->second.server;
    const auto bytes = driver_->bytes_of(output);
    learn_disk_facts();
    auto passed = found->second.tap.pass(bytes, stage_.planted, stage_.random, [&](const wire::QuorumPacket& packet) {
        stage_.trace.event("server {} sends {} packet {} {:#x}", number(id()), number(found->second.server),
                           static_cast<int>(packet.type), packet.zxid.value);
        if (is_poison(packet)) note_trouble(Duration(0));
        oracle_.tell([&](Checker& checker) { checker.on_packet_sent(id(), to, packet, disk_facts_); });
    });
    found->second.unsent += passed.sent;
    if (passed.heard.empty()) return;
    after(Duration(0), [this, link = output.link, heard = std::move(passed.heard)] {
        if (peers_.contains(link)) on_peer_bytes(link, heard);
    });
}

void Server::flush_link(LinkId link, Peer& peer) {
    if (!peer.streaming && !peer.unsent.empty()) mesh_.send(link, std::exchange(peer.unsent, {}));
}

void Server::execute(core::CloseLink& output) {
    stage_.trace.event("server {} closes link {}: {}", number(id()), number(output.link), Message{output.reason});
    throttle_.on_closed(output.link);
    if (auto closed = peers_.extract(output.link)) flush_link(output.link, closed.mapped());
    mesh_.close(output.link);
}

void Server::execute(const core::MembersChanged&) {
    after(Duration(0), [this] { input([this] { step(core::PlaintextPort{!options_.certificates}); }); });
    const auto& members = core().inspect().members();
    stage_.trace.event("server {} has the members {:#x}, latest {}", number(id()), members.committed().version().value,
                       fmt::format("{}", fmt::join(wire::list_items(members.latest().text), " ")));
    if (stage_.planted.is(Bug::kDeadlockOnChange) && members.committed().version().counter() != 0 && !recovering_)
        deadlocked_ = true;
}

void Server::execute(const core::CheckLine& output) {
    constexpr Duration kCheckTime = milliseconds(20);
    after(kCheckTime, [this, checked = core::LineChecked{output.link, output.number}] {
        input([this, checked] { step(checked); });
    });
}

void Server::execute(core::SendElection& output) {
    if (deadlocked_) return;
    std::string payload(driver_->bytes_of(output));
    if (output.if_idle && stage_.planted.is(Bug::kTouchesDropped)) return;  // a heartbeat repeats them
    if (output.if_idle) return mesh_.offer_election(id(), output.to, std::move(payload));
    payload = vote_with_planted_bug(std::move(payload), id(), stage_.planted);
    if (const auto said = wire::decode_notification(payload)) {
        stage_.trace.event("server {} tells {} state {} leader {} zxid {:#x} round {}", number(id()), number(output.to),
                           static_cast<int>(said->state), said->leader, said->zxid, said->round);
        oracle_.tell([&](Checker& checker) { checker.on_notification_sent(id(), *said); });
    }
    if (on_notification) on_notification(output.to, payload);
    mesh_.send_election(id(), output.to, std::move(payload));
}

void Server::execute(core::StreamSnapshot& output) {
    const auto found = peers_.find(output.link);
    if (found == peers_.end()) return;
    flush_link(output.link, found->second);
    found->second.streaming = true;
    const auto view = streamed_with_planted_bug(*std::exchange(found->second.view, std::nullopt), stage_.planted);
    stream_slice(output.link, Store::stream_of(view));
}

void Server::stream_slice(LinkId link, std::string rest) {
    const auto wait = stage_.random.mostly_short(Duration(50), kSliceMax);
    after(wait, [this, link, rest = std::move(rest)] {
        const auto found = peers_.find(link);
        if (found == peers_.end()) return;
        const auto size = std::min<std::size_t>(rest.size(), 1 + stage_.random.below(kSliceBytesMax));
        // Other faults seldom hit a learner while it is without its tree.
        if (options_.core.two_states_bytes_max == 0 && size == rest.size() && stage_.random.per_mille(200)) {
            note_trouble(Duration(0));
            mesh_.close(link);
            return on_peer_closed(link);
        }
        mesh_.send(link, std::string_view(rest).substr(0, size));
        if (size < rest.size()) return stream_slice(link, rest.substr(size));
        found->second.streaming = false;
        flush_link(link, found->second);
        input([this, link] {
            if (peers_.contains(link)) step(core::SnapshotStreamed{link});
        });
    });
}

}  // namespace zabd::sim
