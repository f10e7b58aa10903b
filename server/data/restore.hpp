// Builds the state with which a core starts from the content of a checkpoint.
//
// Use       Pass visitor() to the storage. When it has read the whole checkpoint, call finish().
// Errors    ErrorKind::kCorrupt if the images contradict each other, or if the tree's digest is not the stored one.
#pragma once

#include "base/result.hpp"
#include "core/core.hpp"
#include "storage/checkpoint/checkpoint.hpp"

namespace zabd::server {

class Restorer {
public:
    /// Passes what it receives to this object, which must outlive it.
    [[nodiscard]] storage::CheckpointVisitor visitor();
    /// Call it when the whole checkpoint was read. The object is empty afterwards.
    [[nodiscard]] Result<core::Recovered> finish(const storage::CheckpointSummary& summary);
    [[nodiscard]] const znode::Tree& tree() const { return tree_; }

private:
    Result<void> add(const SessionImage& image);
    Result<void> add(const AclImage& image);
    Result<void> add(const NodeRecord& record, Bytes data);

    session::Table sessions_;
    znode::AclTable acls_;
    znode::Tree tree_ = znode::Tree::empty();
};

}  // namespace zabd::server
