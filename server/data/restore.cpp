#include "server/data/restore.hpp"

#include "base/text.hpp"

#include <fmt/format.h>

#include <cstdlib>
#include <utility>

namespace zabd::server {

storage::CheckpointVisitor Restorer::visitor() {
    return {.on_session = [this](const SessionImage& image) { return add(image); },
            .on_acl = [this](const AclImage& image) { return add(image); },
            .on_node = [this](const NodeRecord& record, Bytes data) { return add(record, std::move(data)); },
            .on_node_count = [this](std::uint64_t nodes) { tree_.expect_restored(nodes); }};
}

Result<void> Restorer::add(const SessionImage& image) {
    if (!image.timeout_ms) return {};
    if (sessions_.is_open(image.session))
        return failure(ErrorKind::kCorrupt, fmt::format("checkpoint: session={} occurs twice", hex(image.session)));
    sessions_.open(image.session, Millis{std::abs(*image.timeout_ms)}, *image.timeout_ms < 0);
    return {};
}

Result<void> Restorer::add(const AclImage& image) {
    if (!image.encoded_list || acls_.restore(image.id, *image.encoded_list)) return {};
    return failure(ErrorKind::kCorrupt, fmt::format("checkpoint: ACL list {} is invalid or occurs twice",
                                                    static_cast<std::uint32_t>(image.id)));
}

Result<void> Restorer::add(const NodeRecord& record, Bytes data) {
    if (!acls_.contains(record.acl)) {
        return failure(ErrorKind::kCorrupt,
                       fmt::format("checkpoint: node {} refers to ACL list {}, which does not exist",
                                   static_cast<std::uint64_t>(record.id), static_cast<std::uint32_t>(record.acl)));
    }
    if (tree_.restore(record, std::move(data))) return {};
    return failure(ErrorKind::kCorrupt, fmt::format("checkpoint: node {} ({}) has a wrong id, name or parent",
                                                    static_cast<std::uint64_t>(record.id), printable(record.name)));
}

Result<core::Recovered> Restorer::finish(const storage::CheckpointSummary& summary) {
    if (!summary.present) return core::Recovered{};
    tree_.restore_next_id(summary.next_node);
    sessions_.restore_highest(summary.highest_session);
    if (tree_.find("/") == nullptr) return failure(ErrorKind::kCorrupt, "checkpoint: the tree has no root");
    if (tree_.digest() != summary.digest) {
        return failure(ErrorKind::kCorrupt,
                       fmt::format("checkpoint: the tree's digest is {:x}, but the stored one is {:x}, for zxid={}",
                                   tree_.digest(), summary.digest, hex(summary.zxid)));
    }
    return core::Recovered{.state = znode::State(std::move(acls_), std::move(tree_)),
                           .sessions = std::move(sessions_),
                           .zxid = summary.zxid,
                           .fresh = false};
}

}  // namespace zabd::server
