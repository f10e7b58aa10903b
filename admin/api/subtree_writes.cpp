#include "admin/api/subtree_writes.hpp"

#include "base/assert.hpp"
#include "znode/path.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace zabd::admin {
namespace {

constexpr std::size_t kWritePartBytes = 128 << 10;  // other clients wait while a transaction is applied
constexpr std::size_t kWriteOverheadBytes = 40;     // of an operation besides path, data and ACL; also of a request
constexpr std::size_t kAclOverheadBytes = 12;       // of an entry
constexpr std::string_view kCountCheckName = "/zabd-move-";
constexpr std::size_t kCountCheckBytes = 192;  // besides twice the parent's path

/// Whether the write is the first in its transaction to delete a child of its parent.
bool needs_count_check(const NodeWrite& write, std::set<std::string_view>& checked) {
    return write.action == NodeWrite::Action::kDelete && checked.insert(znode::parent_path(write.node.path)).second;
}

client::CreateOptions creation_options(const ops::past::ExportedNode& node) {
    ZABD_ASSERT(node.kind != znode::Kind::kEphemeral);
    client::CreateOptions options{.acl = &node.acl, .null_data = !node.data};
    if (node.kind == znode::Kind::kContainer) options.mode = client::CreateMode::kContainer;
    if (node.kind == znode::Kind::kTtl) {
        options.mode = client::CreateMode::kPersistentTtl;
        options.ttl = client::Millis(node.ttl_ms);
    }
    return options;
}

}  // namespace

SubtreeWrites::SubtreeWrites(std::vector<NodeWrite> writes, CreationCounts counts, std::size_t bytes_max)
    : writes_(std::move(writes)), counts_(std::move(counts)), bytes_max_(bytes_max) {
    std::set<std::string_view> checked;
    auto bytes = kWriteOverheadBytes;
    for (const auto& write : writes_) bytes += request_bytes(write, needs_count_check(write, checked));
    whole_ = bytes <= bytes_max_;
    if (!whole_) bytes_max_ = std::min(bytes_max_, kWritePartBytes);
}

SubtreeWrites::Transaction SubtreeWrites::next() {
    ZABD_ASSERT(!done());
    Transaction transaction;
    std::set<std::string_view> checked;
    for (auto bytes = kWriteOverheadBytes; !done(); ++next_, ++transaction.writes) {
        const auto& write = writes_[next_];
        const bool checks = needs_count_check(write, checked);
        bytes += request_bytes(write, checks);
        if (bytes > bytes_max_ && transaction.writes != 0) break;
        if (checks) check_count(std::string(znode::parent_path(write.node.path)), transaction);
        add(write, transaction);
    }
    ZABD_ASSERT(done() || !whole_);
    return transaction;
}

std::size_t SubtreeWrites::request_bytes(const NodeWrite& write, bool with_count_check) const {
    const auto& node = write.node;
    auto bytes = kWriteOverheadBytes + node.path.size() + (node.data ? node.data->size() : 0);
    for (const auto& entry : node.acl) bytes += kAclOverheadBytes + entry.id.scheme.size() + entry.id.id.size();
    if (with_count_check) bytes += kCountCheckBytes + 2 * node.path.size();
    if (!whole_ && !write.copy.empty()) bytes += kWriteOverheadBytes + write.copy.size();
    return bytes;
}

void SubtreeWrites::add(const NodeWrite& write, Transaction& transaction) {
    const auto& node = write.node;
    const auto data = node.data ? std::string_view(*node.data) : std::string_view();
    switch (write.action) {
        case NodeWrite::Action::kCreate:
            transaction.multi.create(node.path, data, creation_options(node));
            if (const auto count = counts_.find(znode::parent_path(node.path)); count != counts_.end()) ++count->second;
            break;
        case NodeWrite::Action::kSet: transaction.multi.set(node.path, data, write.version); break;
        case NodeWrite::Action::kDelete:
            if (!whole_) {
                transaction.multi.check(write.copy);
                transaction.paths.push_back(write.copy);
            }
            transaction.multi.remove(node.path, write.version);
            break;
    }
    transaction.paths.push_back(node.path);
}

void SubtreeWrites::check_count(const std::string& parent, Transaction& transaction) {
    const auto count = counts_.find(parent);
    ZABD_ASSERT(count != counts_.end());
    const auto prefix = (parent == znode::kRootPath ? "" : parent) + std::string(kCountCheckName);
    transaction.multi.create(prefix, "", {.mode = client::CreateMode::kPersistentSequential});
    transaction.multi.remove(prefix + znode::sequence_suffix(static_cast<std::int32_t>(count->second++)));
    transaction.paths.resize(transaction.multi.size(), parent);
}

}  // namespace zabd::admin
