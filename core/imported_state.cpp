#include "core/imported_state.hpp"

#include "base/assert.hpp"
#include "wire/jute.hpp"
#include "znode/path.hpp"
#include "znode/quota.hpp"

#include <string>
#include <utility>
#include <vector>

namespace zabd::core {

bool ImportedState::add(wire::SnapshotElement&& element) {
    images_ = {};
    return loading_.add(std::move(element), images_);
}

bool ImportedState::load(Zxid zxid) {
    if (loading_.tree().find(znode::kRootPath) == nullptr) return false;
    auto loaded = loading_.finish();
    load(std::move(loaded.state), std::move(loaded.sessions), zxid);
    return true;
}

void ImportedState::load(znode::State state, session::Table sessions, Zxid zxid) {
    state_.emplace(std::move(state));
    sessions_ = std::move(sessions);
    zxid_ = zxid;
}

bool ImportedState::replay(const wire::TxnHeader& header, std::string_view body, znode::Author author) {
    if (!znode::apply(header, body, *state_, changes_, znode::ApplyMode::kFuzzy, author)) return false;
    replay_session(header, body);
    zxid_ = std::max(zxid_, header.zxid);
    return true;
}

/// A snapshot begins with its session table, but even that may already include the effect of transactions that are
/// replayed.
void ImportedState::replay_session(const wire::TxnHeader& header, std::string_view body) {
    if (header.type == wire::OpCode::kCreateSession && header.session != SessionId::kNone) {
        const auto created = wire::decoded<wire::CreateSessionTxn>(body);
        ZABD_ASSERT(created);
        sessions_.close(header.session);
        sessions_.open(header.session, Millis(created->timeout_ms), header.zxid <= zookeeper_until_);
    } else if (header.type == wire::OpCode::kCloseSession) {
        sessions_.close(header.session);
    }
}

std::size_t ImportedState::finish() {
    std::vector<SessionId> gone;
    state_->tree.for_each_ephemeral_owner([&](SessionId owner) {
        if (!sessions_.is_open(owner)) gone.push_back(owner);
    });
    const auto ephemerals_before = state_->tree.ephemeral_count();
    const auto body = wire::encoded(wire::CloseSessionTxn{});
    for (const auto session : gone) {
        const wire::TxnHeader header{.session = session, .zxid = zxid_, .type = wire::OpCode::kCloseSession};
        const bool applied = znode::apply(header, body, *state_, changes_, znode::ApplyMode::kFuzzy);
        ZABD_ASSERT(applied);
    }
    refresh_quota_statistics();
    std::vector<AclImage> unused;
    state_->acls.release_unused(unused);
    return ephemerals_before - state_->tree.ephemeral_count();
}

std::size_t ImportedState::begin_timeline(Zxid zxid) {
    sessions_ = {};
    zxid_ = zxid;
    if (state_->tree.find(znode::kConfigPath) != nullptr)
        state_->tree.set_data({.path = znode::kConfigPath, .data = "", .zxid = {}});
    return finish();
}

void ImportedState::refresh_quota_statistics() {
    auto& [acls, tree, quotas, tenants, credentials] = *state_;
    const auto* quota_root = tree.find(znode::kQuotaPath);
    if (quota_root == nullptr) return;
    std::vector<std::string> paths;
    tree.for_each_in_subtree(*quota_root, [&](const znode::Node& node) { paths.push_back(tree.path_of(node)); });
    for (const auto& path : paths) {
        const auto quota = znode::quota_node(path);
        if (!quota || quota->role != znode::QuotaNode::Role::kLimits) continue;
        const auto stats = znode::stats_path(quota->quota_path);
        if (tree.find(stats) == nullptr) continue;
        const auto usage = quotas.usage(tree, quota->quota_path);
        tree.refresh_data(stats, znode::usage_text(usage.count, usage.bytes));
    }
}

}  // namespace zabd::core
