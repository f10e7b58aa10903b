#include "znode/apply.hpp"

#include "base/assert.hpp"
#include "wire/jute.hpp"
#include "wire/zookeeper_txn.hpp"
#include "znode/open_acl.hpp"
#include "znode/owner.hpp"
#include "znode/path.hpp"
#include "znode/prefetch.hpp"
#include "znode/sequence_counter.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>

namespace zabd::znode {

namespace {

using wire::ErrorCode;
using wire::EventType;
using wire::OpCode;
using Of = NodeChange::Of;

/// create, create2, createContainer or createTTL: they differ only in the owner.
struct CreateNode {
    wire::CreateTxn txn;
    std::int64_t owner = kPersistentOwner;
    bool open = false;  // the ACL, in place of txn.acl
};

/// A closeSession without a list: of a session with many ephemerals, or from ZooKeeper before 3.6.
struct CloseWithoutList {};

using Operation = std::variant<CreateNode, wire::DeleteTxn, wire::SetDataTxn, wire::SetAclTxn, wire::CheckTxn,
                               wire::CreateSessionTxn, wire::CloseSessionTxn, CloseWithoutList, wire::ErrorTxn>;

struct TypedOperation {
    OpCode type = OpCode::kError;
    Operation operation;
};

// --- Decoding, before anything is changed ----------------------------------------------------------------------------

template <class Txn>
std::optional<Operation> decode_as(std::string_view body) {
    std::optional<Operation> operation(std::in_place, std::in_place_type<Txn>);
    wire::Decoder in(body);
    wire::decode(in, std::get<Txn>(*operation));
    if (in.failed()) operation.reset();
    return operation;
}

std::optional<Operation> decode_create(std::string_view body, SessionId session) {
    std::optional<Operation> operation(std::in_place, std::in_place_type<CreateNode>);
    auto& create = std::get<CreateNode>(*operation);
    wire::Decoder in(body);
    create.open = decode_but_open_acl(in, create.txn);
    if (create.txn.ephemeral) create.owner = static_cast<std::int64_t>(session);
    if (in.failed()) operation.reset();
    return operation;
}

std::optional<Operation> decode_create_container(std::string_view body) {
    auto txn = wire::decoded<wire::CreateContainerTxn>(body);
    if (!txn) return std::nullopt;
    return CreateNode{{txn->path, txn->data, std::move(txn->acl), false, txn->parent_creations}, kContainerOwner};
}

std::optional<Operation> decode_create_ttl(std::string_view body) {
    auto txn = wire::decoded<wire::CreateTtlTxn>(body);
    if (!txn || txn->ttl_ms < 1 || txn->ttl_ms > kTtlMsMax) return std::nullopt;
    return CreateNode{{txn->path, txn->data, std::move(txn->acl), false, txn->parent_creations},
                      ttl_owner(txn->ttl_ms)};
}

std::optional<Operation> decode_create_session(std::string_view body) {
    const auto txn = wire::decoded<wire::CreateSessionTxn>(body);
    return txn && txn->timeout_ms > 0 ? std::optional<Operation>(*txn) : std::nullopt;
}

/// An operation that may be alone or in a multi.
std::optional<Operation> decode_operation(OpCode type, std::string_view body, SessionId session) {
    switch (type) {
        case OpCode::kCreate:
        case OpCode::kCreate2: return decode_create(body, session);
        case OpCode::kCreateContainer: return decode_create_container(body);
        case OpCode::kCreateTtl: return decode_create_ttl(body);
        case OpCode::kDelete:
        case OpCode::kDeleteContainer: return decode_as<wire::DeleteTxn>(body);
        case OpCode::kSetData: return decode_as<wire::SetDataTxn>(body);
        case OpCode::kSetAcl: return decode_as<wire::SetAclTxn>(body);
        case OpCode::kCheck: return decode_as<wire::CheckTxn>(body);
        case OpCode::kError: return decode_as<wire::ErrorTxn>(body);
        default: return std::nullopt;
    }
}

std::optional<Operation> decode_alone(OpCode type, std::string_view body, SessionId session) {
    switch (type) {
        case OpCode::kCreateSession: return decode_create_session(body);
        case OpCode::kCloseSession:
            if (body.empty()) return CloseWithoutList{};
            return decode_as<wire::CloseSessionTxn>(body);
        case OpCode::kReconfig: return decode_as<wire::SetDataTxn>(body);
        default: return decode_operation(type, body, session);
    }
}

std::optional<std::vector<TypedOperation>> decode_multi(std::string_view body, SessionId session) {
    const auto multi = wire::decoded<wire::MultiTxn>(body);
    if (!multi) return std::nullopt;
    std::vector<TypedOperation> operations;
    operations.reserve(multi->operations.size());
    for (const auto& sub : multi->operations) {
        auto operation = decode_operation(sub.type, sub.body, session);
        if (!operation) return std::nullopt;
        operations.emplace_back(sub.type, std::move(*operation));
    }
    return operations;
}

bool has_failed(const std::vector<TypedOperation>& operations) {
    return std::ranges::any_of(
        operations, [](const auto& entry) { return std::holds_alternative<wire::ErrorTxn>(entry.operation); });
}

void add_effects(Operation& operation, std::vector<Effect>& effects) {
    using enum Effect::Kind;
    if (auto* create = std::get_if<CreateNode>(&operation)) {
        effects.push_back({kCreate, create->txn.path, create->txn.data, 0, create->owner, std::move(create->txn.acl)});
    } else if (const auto* set = std::get_if<wire::SetDataTxn>(&operation)) {
        effects.push_back({kSetData, set->path, set->data, set->version});
    } else if (const auto* removal = std::get_if<wire::DeleteTxn>(&operation)) {
        effects.push_back({kDelete, removal->path});
    } else if (const auto* acl = std::get_if<wire::SetAclTxn>(&operation)) {
        effects.push_back({kSetAcl, acl->path});
    } else if (const auto* close = std::get_if<wire::CloseSessionTxn>(&operation)) {
        for (const auto path : close->ephemerals) effects.push_back({kDelete, path});
    } else if (std::holds_alternative<CloseWithoutList>(operation)) {
        effects.push_back({kEndSession});
    }
}

// --- Applying --------------------------------------------------------------------------------------------------------

void prefetch_nodes(const std::vector<TypedOperation>& operations, const Tree& tree) {
    Prefetch nodes(tree);
    const auto add = [&](const auto& txn) {
        if constexpr (requires { txn.path; }) nodes.add(txn.path);
    };
    for (const auto& entry : operations) std::visit(add, entry.operation);
    nodes.run();
}

/// Applies one transaction.
class TxnApplier {
public:
    TxnApplier(const wire::TxnHeader& header, std::string_view body, State& state, Changes& changes, ApplyMode mode,
               Author author)
        : header_(header),
          body_(body),
          state_(state),
          tree_(state.tree),
          changes_(changes),
          fuzzy_(mode == ApplyMode::kFuzzy),
          author_(author) {
        state_.acls.release_unused(changes_.acls);
    }

    void perform(OpCode type, const Operation& operation) {
        auto& result = changes_.results.emplace_back();
        result.type = type;
        std::visit([&](const auto& txn) { on(txn, result); }, operation);
    }

    /// A failed multi: reports the error of each operation, and changes nothing.
    void report_errors(const std::vector<TypedOperation>& operations) {
        auto code = ErrorCode::kOk;
        for (const auto& [type, operation] : operations) {
            const auto* error = std::get_if<wire::ErrorTxn>(&operation);
            changes_.results.emplace_back().error = error ? error->error : code;
            if (error) code = ErrorCode::kRuntimeInconsistency;
        }
    }

    /// `paths` belong to the session that ends.
    void remove_ephemerals(const auto& paths) {
        for (std::size_t first = 0; first < paths.size(); first += Prefetch::kPathsMax) {
            const auto end = std::min(first + Prefetch::kPathsMax, paths.size());
            Prefetch nodes(tree_);
            for (auto i = first; i < end; ++i) nodes.add(paths[i]);
            nodes.run();
            for (auto i = first; i < end; ++i) remove_ephemeral(paths[i]);
        }
    }

    void finish() {
        state_.acls.append_new(changes_.acls);
        ZABD_ASSERT(tree_.store().descendants(kRootSlot) + std::size_t{1} == tree_.node_count());
        ZABD_ASSERT(changes_.triggers.empty() || !changes_.nodes.empty());
    }

private:
    void on(const CreateNode& create, OperationResult& result);
    void on(const wire::DeleteTxn& txn, OperationResult&) {
        if (fuzzy_) return remove_if_exists(txn.path);
        remove(txn.path);
    }
    void on(const wire::SetDataTxn& txn, OperationResult& result);
    void on(const wire::SetAclTxn& txn, OperationResult& result);
    void on(const wire::CheckTxn& txn, OperationResult&) { ZABD_ASSERT(fuzzy_ || tree_.find(txn.path)); }
    void on(const wire::CreateSessionTxn&, OperationResult&) {}
    void on(const wire::CloseSessionTxn& txn, OperationResult&);
    void on(const CloseWithoutList&, OperationResult&);
    void on(const wire::ErrorTxn& txn, OperationResult& result) { result.error = txn.error; }

    [[nodiscard]] bool made_by_zookeeper() const {
        return author_ == Author::kZookeeper || wire::has_zookeeper_digest(header_.type, body_);
    }
    void remove(std::string_view path);  // this and the next two with events
    void remove(const Node& node, std::string_view path);
    void remove_ephemeral(std::string_view path);
    void remove_node(const Node& node, std::string_view path);
    [[nodiscard]] bool clear_path(std::string_view path);
    void remove_if_exists(std::string_view path);
    void remove_below(std::string_view path);
    void changed(const Node& node, Of of = Of::kRecord) { changes_.nodes.push_back({&node, node.id, of}); }
    void trigger(EventType type, std::string_view path, AclId acl) { changes_.triggers.push_back({type, path, acl}); }

    [[gnu::cold]] void own_node_changed(std::string_view path);
    void count(std::string_view path, QuotaDelta delta);
    void quota_node_created(const QuotaNode& node);
    void quota_node_removed(const QuotaNode& node);
    void refresh_stats(std::optional<std::string_view> quota_path);

    const wire::TxnHeader& header_;
    const std::string_view body_;
    State& state_;
    Tree& tree_;
    Changes& changes_;
    const bool fuzzy_;
    const Author author_;
};

std::int64_t data_bytes(const Node& node) { return static_cast<std::int64_t>(node.data.size()); }

/// As parent_path(), without a search.
std::string_view path_above(const Node& node, std::string_view path) {
    return node.parent == kRootSlot ? kRootPath : path.substr(0, path.size() - node.name().size() - 1);
}

void TxnApplier::on(const CreateNode& create, OperationResult& result) {
    const auto& txn = create.txn;
    if (fuzzy_ && !clear_path(txn.path)) return;
    const Node& node = tree_.create({
        .path = txn.path,
        .data = Bytes::copy_of(txn.data),
        .acl = create.open ? AclId::kOpen : state_.acls.intern(txn.acl),
        .owner = create.owner,
        .zxid = header_.zxid,
        .time_ms = header_.time_ms,
        .parent_creations = txn.parent_creations,
        .parent_may_be_newer = fuzzy_,
        .may_wrap = txn.parent_creations == kCreationsWrapped && !made_by_zookeeper(),
    });
    result.path = txn.path;
    result.stat = stat_of(node);
    const Node& parent = tree_.at(node.parent);
    changed(parent);
    changed(node, Of::kCreation);
    trigger(EventType::kNodeCreated, txn.path, node.acl);
    trigger(EventType::kNodeChildrenChanged, path_above(node, txn.path), parent.acl);
    count(txn.path, {.count = 1, .bytes = data_bytes(node)});
    if (const auto quota = quota_node(txn.path)) quota_node_created(*quota);
    if (is_own_node(txn.path)) own_node_changed(txn.path);
}

void TxnApplier::remove(std::string_view path) {
    const Node* node = tree_.find(path);
    ZABD_ASSERT(node);
    const auto owner = static_cast<SessionId>(node->owner());
    if (kind_of(node->owner()) == Kind::kEphemeral && owner != header_.session) changes_.dispossessed.push_back(owner);
    remove(*node, path);
}

void TxnApplier::remove_ephemeral(std::string_view path) {
    const Node* node = tree_.find(path);
    ZABD_ASSERT(node);
    ZABD_ASSERT(node->owner() == static_cast<std::int64_t>(header_.session));
    remove(*node, path);
}

void TxnApplier::remove(const Node& node, std::string_view path) {
    trigger(EventType::kNodeDeleted, path, node.acl);
    trigger(EventType::kNodeChildrenChanged, path_above(node, path), tree_.at(node.parent).acl);
    remove_node(node, path);
}

void TxnApplier::remove_node(const Node& node, std::string_view path) {
    const Node& parent = tree_.at(node.parent);
    const QuotaDelta usage{.count = 1, .bytes = data_bytes(node)};
    changed(node, Of::kDeletion);
    state_.acls.release(node.acl);
    tree_.remove(path, header_.zxid);
    changed(parent);
    count(path, -usage);
    if (const auto quota = quota_node(path)) quota_node_removed(*quota);
    if (is_own_node(path)) own_node_changed(path);
}

void TxnApplier::on(const wire::SetDataTxn& txn, OperationResult& result) {
    if (fuzzy_ && !tree_.find(txn.path)) return;
    const auto bytes_before = tree_.approximate_bytes();
    const Node& node = tree_.set_data({
        .path = txn.path,
        .data = txn.data,
        .version = txn.version,
        .zxid = header_.zxid,
        .time_ms = header_.time_ms,
    });
    result.stat = stat_of(node);
    result.data = txn.data.value_or("");
    changed(node, Of::kData);
    trigger(EventType::kNodeDataChanged, txn.path, node.acl);
    count(txn.path, {.bytes = static_cast<std::int64_t>(tree_.approximate_bytes() - bytes_before)});
    if (is_own_node(txn.path)) own_node_changed(txn.path);
}

void TxnApplier::on(const wire::SetAclTxn& txn, OperationResult& result) {
    const Node* before = tree_.find(txn.path);
    if (fuzzy_ && !before) return;
    ZABD_ASSERT(before);
    const auto acl_before = before->acl;
    const Node& node = tree_.set_acl(txn.path, state_.acls.intern(txn.acl), txn.version);
    state_.acls.release(acl_before);
    if (is_in_credentials(txn.path)) own_node_changed(txn.path);
    result.stat = stat_of(node);
    changed(node);
}

void TxnApplier::on(const wire::CloseSessionTxn& txn, OperationResult&) {
    if (fuzzy_) {
        for (const auto path : txn.ephemerals) remove_if_exists(path);
        for (const auto& path : tree_.ephemerals_of(header_.session)) remove_node(*tree_.find(path), path);
        return;
    }
    ZABD_ASSERT(tree_.ephemeral_count_of(header_.session) == txn.ephemerals.size());
    remove_ephemerals(txn.ephemerals);
}

void TxnApplier::on(const CloseWithoutList&, OperationResult&) {
    changes_.paths = tree_.ephemerals_of(header_.session);
    remove_ephemerals(changes_.paths);
}

// --- On a fuzzy tree -------------------------------------------------------------------------------------------------

/// A path with a parent to look up: absolute, and not the root.
bool has_parent(std::string_view path) {
    return path.starts_with('/') && !path.starts_with("//") && !base_name(path).empty();
}

/// Removes a node that exists at the path. False if no node can be created there.
bool TxnApplier::clear_path(std::string_view path) {
    if (!has_parent(path)) return false;
    const Node* parent = tree_.find(parent_path(path));
    if (!parent || kind_of(parent->owner()) == Kind::kEphemeral) return false;
    if (!tree_.find(path)) return true;
    remove_below(path);
    remove_node(*tree_.find(path), path);
    return true;
}

void TxnApplier::remove_if_exists(std::string_view path) {
    if (!has_parent(path)) return;
    if (tree_.find(path)) {
        remove_below(path);
        return remove(path);
    }
    const auto above = parent_path(path);
    if (tree_.find(above)) changed(tree_.raise_pzxid(above, header_.zxid));
}

void TxnApplier::remove_below(std::string_view path) {
    const Node* top = tree_.find(path);
    std::vector<std::string> paths;
    tree_.for_each_in_subtree(*top, [&](const Node& node) { paths.push_back(tree_.path_of(node)); });
    for (; paths.size() > 1; paths.pop_back()) remove_node(*tree_.find(paths.back()), paths.back());
}

// --- Tenants and credentials -----------------------------------------------------------------------------------------

void TxnApplier::own_node_changed(std::string_view path) {
    if (is_in_credentials(path)) return state_.credentials.update(tree_, state_.acls, path, header_.zxid);
    const auto name = tenant_named_by(path);
    if (!name) return;
    const auto* record = tree_.find(path);
    record ? state_.tenants.put(*record) : state_.tenants.remove(*name, header_.zxid);
}

// --- Quotas ----------------------------------------------------------------------------------------------------------

void TxnApplier::count(std::string_view path, QuotaDelta delta) {
    const auto quota_path = state_.quotas.covering(path);
    if (!quota_path || delta == QuotaDelta{}) return;
    state_.quotas.charge(*quota_path, delta);
    refresh_stats(quota_path);
}

void TxnApplier::quota_node_created(const QuotaNode& node) {
    if (node.role == QuotaNode::Role::kLimits) {
        state_.quotas.add(tree_, node.quota_path);
        refresh_stats(state_.quotas.covering(parent_path(node.quota_path)));
    }
    refresh_stats(node.quota_path);
}

void TxnApplier::quota_node_removed(const QuotaNode& node) {
    if (node.role != QuotaNode::Role::kLimits) return;
    state_.quotas.remove(node.quota_path);
    refresh_stats(state_.quotas.covering(node.quota_path));
}

void TxnApplier::refresh_stats(std::optional<std::string_view> quota_path) {
    if (!quota_path) return;
    const auto path = stats_path(*quota_path);
    if (!tree_.find(path)) return;
    const auto usage = state_.quotas.usage(tree_, *quota_path);
    const auto text = usage_text(usage.count, usage.bytes);
    changed(tree_.refresh_data(path, text), Of::kData);
}

}  // namespace

void Changes::clear() {
    nodes.clear();
    acls.clear();
    triggers.clear();
    results.clear();
    paths.clear();
    dispossessed.clear();
}

bool decodes(const wire::TxnHeader& header, std::string_view body) {
    if (header.type == OpCode::kMulti) return decode_multi(body, header.session).has_value();
    return decode_alone(header.type, body, header.session).has_value();
}

wire::TxnHeader read_effects(std::string_view txn, std::vector<Effect>& effects) {
    effects.clear();
    wire::Decoder in(txn);
    wire::TxnHeader header;
    wire::decode(in, header);
    if (header.type != OpCode::kMulti) {
        if (auto operation = decode_alone(header.type, in.rest(), header.session)) add_effects(*operation, effects);
    } else if (auto operations = decode_multi(in.rest(), header.session); operations && !has_failed(*operations)) {
        for (auto& entry : *operations) add_effects(entry.operation, effects);
    }
    return header;
}

bool apply(const wire::TxnHeader& header, std::string_view body, State& state, Changes& changes, ApplyMode mode,
           Author author) {
    changes.clear();
    if (header.type == OpCode::kMulti) {
        const auto operations = decode_multi(body, header.session);
        if (!operations) return false;
        TxnApplier applier(header, body, state, changes, mode, author);
        if (has_failed(*operations)) {
            applier.report_errors(*operations);
            ZABD_ASSERT(changes.nodes.empty());
        } else {
            prefetch_nodes(*operations, state.tree);
            for (const auto& [type, operation] : *operations) applier.perform(type, operation);
        }
        applier.finish();
        ZABD_ASSERT(changes.results.size() == operations->size());
        return true;
    }
    const auto operation = decode_alone(header.type, body, header.session);
    if (!operation) return false;
    TxnApplier applier(header, body, state, changes, mode, author);
    applier.perform(header.type, *operation);
    applier.finish();
    ZABD_ASSERT(changes.results.size() == 1);
    ZABD_ASSERT(header.type != OpCode::kError || changes.nodes.empty());
    ZABD_ASSERT(header.type != OpCode::kCloseSession || state.tree.ephemeral_count_of(header.session) == 0);
    return true;
}

SessionEnd::SessionEnd(const wire::TxnHeader& header, std::string_view body, const State& state) : header_(header) {
    ZABD_ASSERT(header.type == OpCode::kCloseSession);
    if (body.empty()) return;
    const auto count = listed_.emplace(body).get_int();
    ZABD_ASSERT(std::cmp_equal(count, state.tree.ephemeral_count_of(header.session)));
}

bool SessionEnd::apply_slice(State& state, Changes& changes, std::size_t nodes_max, std::size_t bytes_max) {
    changes.clear();
    const auto left = state.tree.ephemeral_count_of(header_.session);
    if (listed_) {
        for (std::size_t bytes = 0; changes.paths.size() < std::min(left, nodes_max) && bytes < bytes_max;)
            bytes += changes.paths.emplace_back(listed_->get_counted().value_or("")).size();
    } else {
        changes.paths = state.tree.ephemerals_of(header_.session, nodes_max, bytes_max);
    }
    TxnApplier applier(header_, {}, state, changes, ApplyMode::kExact, Author::kByDigest);
    applier.remove_ephemerals(changes.paths);
    applier.finish();
    ZABD_ASSERT(state.tree.ephemeral_count_of(header_.session) + changes.paths.size() == left);
    if (left > changes.paths.size()) return false;
    changes.results.emplace_back().type = header_.type;
    return true;
}

}  // namespace zabd::znode
