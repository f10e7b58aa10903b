// After-images that wait for the checkpoint. Only the last image of each node, session and ACL list is kept.
//
// Effects   none.
#pragma once

#include "base/ids.hpp"
#include "base/state_images.hpp"
#include "storage/checkpoint/pending_nodes.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace zabd::storage {

/// What is written to the checkpoint in one step: everything that changed up to `zxid` and is not in it yet. There is
/// one image of each node, session and ACL list. Each kind is sorted in ascending order, which suits a B-tree: by node
/// id, by session id read as unsigned, by ACL id.
struct CheckpointBatch {
    Zxid zxid;
    std::uint64_t digest = 0;  // of the tree at zxid
    NodeId next_node{};        // lower ids have been used
    const std::deque<PackedNode>& nodes;
    std::span<const SessionImage> sessions;
    std::span<const AclImage> acls;

    [[nodiscard]] std::size_t size() const { return nodes.size() + sessions.size() + acls.size(); }
};

class PendingImages {
public:
    /// `before` is the zxid of the checkpoint.
    explicit PendingImages(Zxid before) : PendingImages(before, kUnknown) {}

    void add(StateImages images);
    /// Everything that waits. Valid until the next add().
    [[nodiscard]] CheckpointBatch batch();
    /// Moves everything that waits to the returned object; later images are added to this one. The returned images must
    /// be written to the checkpoint first.
    [[nodiscard]] PendingImages split();

    /// Nothing was added since the construction or the last split().
    [[nodiscard]] bool empty() const { return !added_; }
    [[nodiscard]] std::uint64_t transactions() const { return transactions_; }
    [[nodiscard]] std::uint64_t log_bytes() const { return log_bytes_; }
    [[nodiscard]] std::uint64_t bytes() const { return nodes_.bytes() + bytes_; }  // approximate memory
    [[nodiscard]] Zxid zxid() const { return zxid_; }

private:
    /// Nodes with ids from `next_node_before` on are not in the checkpoint.
    PendingImages(Zxid before, NodeId next_node_before) : zxid_(before), nodes_(next_node_before) {}
    static constexpr NodeId kUnknown{~std::uint64_t{0}};

    void add_session(const SessionImage& image);
    void add_acl(AclImage image);

    Zxid zxid_;
    std::uint64_t digest_ = 0;
    NodeId next_node_{};
    PendingNodes nodes_;
    std::map<std::uint64_t, std::optional<std::int32_t>> sessions_;
    std::map<AclId, std::optional<std::string>> acls_;

    bool added_ = false;
    std::uint64_t transactions_ = 0;
    std::uint64_t log_bytes_ = 0;
    std::uint64_t bytes_ = 0;  // of sessions and ACL lists

    // The lists to which batch() refers.
    std::vector<SessionImage> sessions_in_order_;
    std::vector<AclImage> acls_in_order_;
};

/// The approximate memory of `images`, in which all bounds are measured.
[[nodiscard]] std::uint64_t memory_bytes(const StateImages& images);

}  // namespace zabd::storage
