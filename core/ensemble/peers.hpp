// Links on the quorum port: turns received bytes into packets for zab, and packets into bytes.
//
// Format    After a SNAP packet the link carries the raw bytes of a snapshot. They are kept until zab asks for them
//           (receive_snapshot), and then go to a SnapshotReceiver until the snapshot is complete or broken.
// Errors    Malformed bytes close the link, and zab is told so. So does a proposal that holds no transaction: once in
//           the log, it would make every later start fail. Inputs and outputs for a closed link are ignored.
#pragma once

#include "core/ensemble/snapshot_receiver.hpp"
#include "core/inputs.hpp"
#include "core/outputs.hpp"
#include "wire/packet_splitter.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::core {

class Peers {
public:
    /// Gives zab an input and executes its outputs before it returns.
    using StepZab = std::function<void(const zab::Input& input, Outputs& out)>;

    /// Largest sizes accepted, in bytes. A leader's packets may be larger than a learner's, because a transaction that
    /// ends a session names all its ephemerals.
    struct Bounds {
        std::size_t of_learner = 0;
        std::size_t of_leader = 0;
        std::size_t of_snapshot_element = 0;
    };
    Peers(Bounds bounds, StepZab step_zab) : bounds_(bounds), step_zab_(std::move(step_zab)) {}

    void on(const PeerOpened& opened, Outputs& out);
    void on(const PeerBytes& bytes, Outputs& out);
    void on(const PeerClosed& closed, Outputs& out);

    void send(LinkId link, const wire::QuorumPacket& packet, Outputs& out);
    /// Closes the link because zab asked for it.
    void close(LinkId link, std::string reason, Outputs& out);
    /// Closes the link because its peer sent something invalid, and tells zab.
    void fail(LinkId link, std::string reason, Outputs& out);

    void receive_snapshot(const zab::ReceiveSnapshot& receive, SnapshotState::SessionPredicate has_zookeeper_password);
    void drop_snapshot(Outputs& out);
    /// nullopt: none is arriving.
    [[nodiscard]] std::optional<std::uint64_t> snapshot_memory_bytes() const {
        return receiver_ ? std::optional(receiver_->memory_bytes()) : std::nullopt;
    }
    /// The state of the received snapshot, which must be complete.
    [[nodiscard]] Replacement take_snapshot();

private:
    struct Link {
        wire::PacketSplitter packets;
        bool dialled = false;
        bool snapshot_follows = false;
    };
    [[nodiscard]] Link* find(LinkId link);
    /// Both return whether to continue with the link's remaining bytes.
    bool handle_packet(LinkId id, Link& link, Outputs& out);
    bool receive_snapshot_bytes(LinkId id, Link& link, Outputs& out);

    Bounds bounds_;
    StepZab step_zab_;
    std::map<LinkId, Link> links_;
    std::optional<SnapshotReceiver> receiver_;
    LinkId receiving_ = LinkId::kNone;
};

}  // namespace zabd::core
