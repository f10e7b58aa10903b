#include "core/ensemble/peers.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "wire/txns.hpp"
#include "znode/apply.hpp"

#include <utility>

namespace zabd::core {
namespace {

bool is_proposal(const wire::QuorumPacket& packet) {
    return packet.type == wire::PacketType::kProposal || packet.type == wire::PacketType::kInform ||
           packet.type == wire::PacketType::kInformAndActivate;
}

bool holds_transaction(const wire::QuorumPacket& packet) {
    wire::Decoder in(txn_in(packet));
    wire::TxnHeader header;
    wire::decode(in, header);
    return !in.failed() && header.zxid == packet.zxid && znode::decodes(header, in.rest());
}

}  // namespace

Peers::Link* Peers::find(LinkId link) {
    const auto found = links_.find(link);
    return found == links_.end() ? nullptr : &found->second;
}

// --- received --------------------------------------------------------------------------------------------------------

void Peers::on(const PeerOpened& opened, Outputs& out) {
    const auto bytes_max = opened.dialled ? bounds_.of_leader : bounds_.of_learner;
    const bool fresh = links_.emplace(opened.link, Link{wire::PacketSplitter(bytes_max), opened.dialled}).second;
    ZABD_ASSERT(fresh);
    step_zab_(zab::LinkOpened{opened.link, opened.dialled, opened.exposed}, out);
}

void Peers::on(const PeerBytes& bytes, Outputs& out) {
    auto* link = find(bytes.link);
    if (!link) return;
    link->packets.feed(bytes.bytes);
    // Handling a packet may close the link, so look it up each time.
    std::size_t packets = 0;
    for (; (link = find(bytes.link)); ++packets) {
        const bool more = link->snapshot_follows ? receive_snapshot_bytes(bytes.link, *link, out)
                                                 : handle_packet(bytes.link, *link, out);
        if (!more) break;
    }
    if (packets == 0) step_zab_(zab::LinkActive{bytes.link}, out);
}

void Peers::on(const PeerClosed& closed, Outputs& out) {
    if (links_.erase(closed.link) != 0) step_zab_(zab::LinkClosed{closed.link}, out);
}

bool Peers::handle_packet(LinkId id, Link& link, Outputs& out) {
    auto packet = link.packets.next();
    if (packet) {
        if (link.dialled && is_proposal(*packet) && !holds_transaction(*packet)) {
            fail(id, "proposal " + hex(packet->zxid) + " is not a transaction", out);
            return false;
        }
        link.snapshot_follows = link.dialled && packet->type == wire::PacketType::kSnap;
        step_zab_(zab::Packet{id, std::move(*packet)}, out);
        return true;
    }
    if (link.packets.failed()) fail(id, "malformed packet", out);
    return false;
}

bool Peers::receive_snapshot_bytes(LinkId id, Link& link, Outputs& out) {
    if (receiving_ != id || !receiver_) return false;
    const auto bytes = link.packets.release_unread();
    const auto used = receiver_->feed(bytes, out);
    using Kind = zab::SnapshotProgress::Kind;
    if (receiver_->failed()) {
        receiving_ = LinkId::kNone;
        step_zab_(zab::SnapshotProgress{.link = id, .kind = Kind::kBroken}, out);
        return false;
    }
    const bool complete = receiver_->complete();
    if (complete) {
        receiving_ = LinkId::kNone;
        link.snapshot_follows = false;
        link.packets.return_unread(std::string_view(bytes).substr(used));
    }
    step_zab_(
        zab::SnapshotProgress{id, complete ? Kind::kComplete : Kind::kMore, used, complete && receiver_->has_tenants()},
        out);
    return complete;
}

// --- sent ------------------------------------------------------------------------------------------------------------

void Peers::send(LinkId link, const wire::QuorumPacket& packet, Outputs& out) {
    if (!find(link)) return;
    const auto begin = out.bytes.size();
    wire::encode(out.bytes, packet);
    const auto size = out.bytes.size() - begin;
    auto* before = out.items.empty() ? nullptr : std::get_if<SendToPeer>(&out.items.back());
    if (before && before->link == link && before->begin + before->size == begin) {
        before->size += size;
    } else {
        out.items.emplace_back(SendToPeer{link, begin, size});
    }
}

void Peers::close(LinkId link, std::string reason, Outputs& out) {
    if (links_.erase(link) != 0) out.items.emplace_back(CloseLink{link, std::move(reason)});
}

void Peers::fail(LinkId link, std::string reason, Outputs& out) {
    if (!find(link)) return;
    close(link, std::move(reason), out);
    step_zab_(zab::LinkClosed{link}, out);
}

// --- snapshots -------------------------------------------------------------------------------------------------------

void Peers::receive_snapshot(const zab::ReceiveSnapshot& receive,
                             SnapshotState::SessionPredicate has_zookeeper_password) {
    receiving_ = receive.link;
    receiver_.emplace(receive.zxid, receive.fuzzy, bounds_.of_snapshot_element, std::move(has_zookeeper_password));
}

void Peers::drop_snapshot(Outputs& out) {
    receiving_ = LinkId::kNone;
    if (receiver_ && receiver_->begun()) out.items.emplace_back(DropInstall{});
    receiver_.reset();
}

Replacement Peers::take_snapshot() {
    ZABD_ASSERT(receiver_ && receiver_->complete());
    auto replacement = receiver_->take();
    receiver_.reset();
    return replacement;
}

}  // namespace zabd::core
