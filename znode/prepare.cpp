#include "znode/prepare.hpp"

#include "base/assert.hpp"
#include "wire/disposable.hpp"
#include "wire/inherited_acl.hpp"
#include "wire/keeper.hpp"
#include "wire/requests.hpp"
#include "wire/txns.hpp"
#include "znode/access_decision.hpp"
#include "znode/credential_changes.hpp"
#include "znode/open_acl.hpp"
#include "znode/owner.hpp"
#include "znode/path.hpp"
#include "znode/prefetch.hpp"
#include "znode/quota.hpp"
#include "znode/sequence_counter.hpp"
#include "znode/write_requests.hpp"

#include <algorithm>
#include <initializer_list>
#include <memory>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

namespace zabd::znode {

namespace {

using wire::AclList;
using wire::CreateMode;
using wire::ErrorCode;
using wire::OpCode;

/// No quota counts a node above a tenant's subtree. Curator puts its address into a node without data.
constexpr std::size_t kAncestorBytesMax = 256;

template <class Record>
void put(const Record& record, std::string& bytes) {
    wire::Encoder out(bytes);
    wire::encode(out, record);
}

// --- the checks ------------------------------------------------------------------------------------------------------

/// Wraps around at the highest value, like ZooKeeper. Skips -1, which would make a conditional write unconditional.
std::int32_t successor(std::int32_t version) {
    return version == -2 ? 0 : static_cast<std::int32_t>(static_cast<std::uint32_t>(version) + 1);
}

bool version_matches(std::int32_t wanted, std::int32_t version) { return wanted == -1 || wanted == version; }

bool open(const AclList& list) {
    return list.size() == 1 && list.front().permissions == wire::kAllPermissions && list.front().id.scheme == "world";
}

ErrorCode check_mode(OpCode op, const Creation& creation, bool extended_types) {
    const auto mode = creation.node.mode;
    if (!known(mode)) return ErrorCode::kBadArguments;
    if (with_ttl(mode) && !extended_types) return ErrorCode::kUnimplemented;
    if ((op == OpCode::kCreateTtl) != with_ttl(mode)) return ErrorCode::kBadArguments;
    if (with_ttl(mode) && (creation.ttl_ms < 1 || creation.ttl_ms > kTtlMsMax)) return ErrorCode::kBadArguments;
    return ErrorCode::kOk;
}

/// What an operation needs of its node, or of the node's parent.
wire::Permission permission_for(OpCode op) {
    using enum OpCode;
    if (op == kSetData) return wire::kWrite;
    if (op == kSetAcl) return wire::kAdmin;
    if (op == kDelete || op == kTryRemove || op == kRemoveRecursive) return wire::kDelete;
    return op == kCheck || op == kCheckNotExists || op == kCheckStat ? wire::kRead : wire::kCreate;
}

/// Checks one operation after another. A valid operation changes the overlay and appends the body of its transaction,
/// whose type is the operation's opcode.
class OperationPreparer {
public:
    OperationPreparer(const State& state, Overlay& overlay, const PrepareOptions& options,
                      const TenantObjection& objection, const WriteContext& context)
        : state_(state),
          overlay_(overlay),
          options_(options),
          context_(context),
          tenant_changes_(state.tenants, objection) {}

    ErrorCode run(RequestedOperation& operation, std::string& body) {
        condition_ = operation.condition;
        const auto error =
            std::visit([&](auto& request) { return prepare(operation.op, request, body); }, operation.request);
        return noting_refusal(error, operation);
    }
    ErrorCode noting_refusal(ErrorCode error, const RequestedOperation& operation) {
        if (error != ErrorCode::kNoAuth || prepared_.refused) [[likely]]
            return error;
        prepared_.limit.reset();
        prepared_.refused = permission_for(operation.op);
        prepared_.path = requested_path(operation);
        return error;
    }
    /// Asks the tenants. Each operation does so before it looks at the tree.
    [[nodiscard]] bool admits(std::int32_t permission, std::string_view path) {
        const bool same =
            standing_.place == Standing::Place::kSubtree && is_at_or_below(path, standing_.tenant->subtree);
        const auto& tenants = state_.tenants;
        if (!same)
            standing_ = context_.gate && !tenants.empty() ? context_.gate->at(tenants, path, permissions_)
                                                          : tenants.standing_at(path, permissions_);
        return standing_.allows(permission);
    }
    [[nodiscard]] bool admits_all_below(std::int32_t permission, std::string_view path);
    void prefetch_nodes(const std::vector<RequestedOperation>& operations) const;
    [[nodiscard]] bool may(std::int32_t permission, const PendingNode& node);
    void hit(Limit limit, std::string_view path) {
        prepared_.limit = limit;
        prepared_.path = path;
    }
    [[nodiscard]] Prepared& prepared() { return prepared_; }

private:
    ErrorCode prepare(OpCode op, Creation& creation, std::string& body);
    ErrorCode prepare(OpCode op, const wire::VersionedRequest& request, std::string& body);
    ErrorCode prepare(OpCode op, const wire::SetDataRequest& request, std::string& body);
    ErrorCode prepare(OpCode op, const wire::SetAclRequest& request, std::string& body);
    ErrorCode prepare(OpCode op, const wire::PathRequest& request, std::string& body);
    static ErrorCode prepare(OpCode, const auto&, std::string&) {
        fatal("only MultiPreparer takes Keeper's operations");
    }
    ErrorCode prepare_delete(const wire::VersionedRequest& request, std::string& body);
    ErrorCode prepare_check(const wire::VersionedRequest& request, std::string& body);

    [[nodiscard]] ErrorCode check_place(OpCode op, const PendingNode& parent, const HashedPath& path,
                                        const Creation& creation);
    [[nodiscard]] bool is_expected(const PendingNode& node, std::int32_t version_wanted, std::int32_t version) const {
        return version_matches(version_wanted, version) && condition_.holds(node.czxid, node.aversion);
    }
    [[nodiscard]] std::int64_t owner_of(OpCode op, const Creation& creation) const;
    /// For a node that names no ACL, or that the parent's ACL does not permit. False: the caller may not create it.
    [[nodiscard, gnu::noinline]] bool choose_acl(const Creation& creation, const PendingNode& parent, bool permitted,
                                                 AclList& acl);
    [[nodiscard, gnu::cold]] bool is_valid_record(std::string_view path, std::string_view data, bool persistent);
    /// `data`: nullopt for a deletion.
    [[nodiscard, gnu::cold]] bool is_valid_credential(std::string_view path, std::optional<std::string_view> data);
    [[gnu::cold]] bool refuse_record(std::string_view path, std::string why);
    [[nodiscard, gnu::cold]] bool opens_subtree(std::string_view path, const PendingNode& record);
    [[nodiscard]] bool over_quota(std::string_view path, QuotaDelta delta) {
        const bool may_have_quota = !state_.quotas.empty() || standing_.tenant;
        return may_have_quota && exceeds_quota(path, delta);
    }
    [[nodiscard]] bool exceeds_quota(std::string_view path, QuotaDelta delta);
    [[nodiscard]] bool over_tenant_quota(QuotaDelta delta) const;
    /// The operation has succeeded.
    void count_usage(std::string_view path, QuotaDelta delta) {
        if (standing_.place == Standing::Place::kRecords) prepared_.changes_access = true;
        if (!state_.tenants.empty()) add_usage(path, delta);
    }
    [[gnu::noinline]] void add_usage(std::string_view path, QuotaDelta delta);
    [[nodiscard]] bool may_add_details(std::string_view path, const PendingNode& node);
    /// False: this growth would exceed the memory budget.
    [[nodiscard]] bool grow(std::string_view path, std::uint64_t bytes);
    [[nodiscard]] bool may_change(std::string_view path);
    [[nodiscard]] bool ttl_over(const PendingNode& node) const;
    [[nodiscard]] std::int64_t time_ms() const { return static_cast<std::int64_t>(context_.time); }

    const State& state_;
    Overlay& overlay_;
    const PrepareOptions& options_;
    const WriteContext& context_;
    NodeCondition condition_;  // this and the next of the operation that is being checked
    Standing standing_;
    TenantChanges tenant_changes_;
    std::unique_ptr<CredentialChanges> credential_changes_;  // once there is one
    Prepared prepared_;
    Permissions permissions_{context_.identities};
    std::vector<std::shared_ptr<const AclList>> checked_;  // keeps them alive for permissions_
};

void OperationPreparer::prefetch_nodes(const std::vector<RequestedOperation>& operations) const {
    Prefetch nodes(state_.tree);
    for (const auto& operation : operations) nodes.add(requested_path(operation), &overlay_);
    nodes.run();
}

ErrorCode OperationPreparer::prepare(OpCode op, Creation& creation, std::string& body) {
    const auto& request = creation.node;
    if (const auto error = check_mode(op, creation, options_.extended_types); error != ErrorCode::kOk) return error;
    if (!has_slash_and_no_nul(request.path)) return ErrorCode::kBadArguments;
    HashedPath path(request.path);
    state_.tree.prefetch(path);
    AclList own_acl;  // empty: the open one, or not known yet
    if (!creation.open && !creation.inherits) {
        auto normalized = normalized_acl(std::move(creation.node.acl), context_.identities, options_.acl_schemes);
        if (!normalized) return ErrorCode::kInvalidAcl;
        own_acl = std::move(*normalized);
    }
    const HashedPath parent_at(parent_path(request.path));
    const bool is_sequential = sequential(request.mode);
    if (!admits(wire::kCreate, is_sequential ? parent_at.path : request.path)) return ErrorCode::kNoAuth;
    auto parent = overlay_.find(parent_at);
    if (!parent) return ErrorCode::kNoNode;
    const bool permitted = may(wire::kCreate, *parent);
    if ((!permitted || creation.inherits) && !choose_acl(creation, *parent, permitted, own_acl))
        return ErrorCode::kNoAuth;
    if (!may_change(request.path)) return ErrorCode::kNoAuth;
    const bool is_open = own_acl.empty() || open(own_acl);
    const auto& acl = is_open ? open_list() : own_acl;
    std::string numbered;
    if (is_sequential) {
        if (sequence_exhausted(parent->creations)) {
            hit(Limit::kSequenceCounter, parent_at.path);
            return ErrorCode::kBadArguments;
        }
        numbered.append(request.path).append(sequence_suffix(parent->creations));
        path = HashedPath(numbered);
        if (!admits(wire::kCreate, numbered)) return ErrorCode::kNoAuth;
    }
    if (const auto error = check_place(op, *parent, path, creation); error != ErrorCode::kOk) return error;
    if (standing_.place == Standing::Place::kCredentials) [[unlikely]] {
        const NewCredentialNode node{path.path, request.data.value_or(""), owner_of(op, creation), acl,
                                     overlay_.acl_of(*parent)};
        if (refuse_record(node.path, node.why_refused(context_.session, context_.identities)) ||
            (node.owner == kPersistentOwner && !is_valid_credential(node.path, node.data)))
            return ErrorCode::kBadArguments;
    }

    const auto data_bytes = request.data.value_or("").size();
    const auto node_bytes = new_node_bytes(base_name(path.path).size(), data_bytes);
    if (!grow(path.path, node_bytes + (is_open ? 0 : AclTable::memory_bytes_of(acl)))) return ErrorCode::kSystemError;

    const auto creations = proposed_creations(parent->creations, !context_.mixed);
    parent->creations = creations;
    if (op == OpCode::kCreateContainer) {
        encode_with_acl(wire::CreateContainerTxn{path.path, request.data, {}, creations}, acl, body);
    } else if (op == OpCode::kCreateTtl) {
        encode_with_acl(wire::CreateTtlTxn{path.path, request.data, {}, creations, creation.ttl_ms}, acl, body);
    } else {
        encode_with_acl(wire::CreateTxn{path.path, request.data, {}, makes_ephemeral(op, request.mode), creations}, acl,
                        body);
    }
    PendingNode node;
    if (!is_open) node.acl_in_flight = std::make_shared<const AclList>(std::move(own_acl));
    node.exists = true;
    node.czxid = node.mzxid = node.pzxid = context_.zxid;
    node.owner = owner_of(op, creation);
    node.data_bytes = static_cast<std::int32_t>(data_bytes);
    node.ctime_ms = node.mtime_ms = time_ms();
    overlay_.create(path, std::move(node), parent_at, std::move(*parent));
    count_usage(path.path, {.count = 1, .bytes = static_cast<std::int64_t>(data_bytes)});
    return ErrorCode::kOk;
}

/// A node above a tenant's subtree, which only the tenant lets the caller create, is as closed as its parent.
bool OperationPreparer::choose_acl(const Creation& creation, const PendingNode& parent, bool permitted, AclList& acl) {
    const auto& request = creation.node;
    const bool is_top = standing_.place == Standing::Place::kSubtree && request.path.size() == standing_.top_size;
    if (!permitted) {
        const bool stays =
            is_top || (!ephemeral(request.mode) && request.data.value_or("").size() <= kAncestorBytesMax);
        if (sequential(request.mode) || !stays) return false;
        if (!creates_own_top(state_.tenants, standing_, request.path, permissions_)) return false;
    }
    if (is_top) return true;
    const bool is_open = !parent.acl_in_flight && parent.acl == AclId::kOpen;
    if (!is_open) acl = inherited_acl(overlay_.acl_of(parent), permitted ? context_.identities : Identities{});
    return acl.size() <= kAclEntriesMax;
}

ErrorCode OperationPreparer::check_place(OpCode op, const PendingNode& parent, const HashedPath& path,
                                         const Creation& creation) {
    if (!valid_path(path.path)) return ErrorCode::kBadArguments;
    if (overlay_.find(path)) return ErrorCode::kNodeExists;
    if (kind_of(parent.owner) == Kind::kEphemeral) return ErrorCode::kNoChildrenForEphemerals;
    const auto data = creation.node.data.value_or("");
    if (standing_.place == Standing::Place::kRecords &&
        !is_valid_record(path.path, data, owner_of(op, creation) == kPersistentOwner))
        return ErrorCode::kBadArguments;
    if (over_quota(path.path, {.count = 1, .bytes = std::ssize(data)})) return ErrorCode::kQuotaExceeded;
    if (!makes_ephemeral(op, creation.node.mode)) return ErrorCode::kOk;
    // It would keep a tenant from creating its subtree.
    if (standing_.place == Standing::Place::kOutside && !state_.tenants.empty() && state_.tenants.has_below(path.path))
        return ErrorCode::kNoChildrenForEphemerals;
    const auto path_bytes = overlay_.ephemeral_usage_of(context_.session).path_bytes + std::ssize(path.path);
    if (std::cmp_less_equal(path_bytes, options_.ephemeral_bytes_per_session_max)) return ErrorCode::kOk;
    hit(Limit::kEphemeralPaths, path.path);
    return ErrorCode::kSystemError;
}

ErrorCode OperationPreparer::prepare(OpCode op, const wire::VersionedRequest& request, std::string& body) {
    return op == OpCode::kDelete ? prepare_delete(request, body) : prepare_check(request, body);
}

ErrorCode OperationPreparer::prepare_delete(const wire::VersionedRequest& request, std::string& body) {
    if (!has_slash_and_no_nul(request.path) || special_path(request.path)) return ErrorCode::kBadArguments;
    if (!admits(wire::kDelete, request.path)) return ErrorCode::kNoAuth;
    if (request.path == kTenantsPath) return ErrorCode::kBadArguments;  // its stat has Tenants::removed_at()
    const auto parent = overlay_.find(parent_path(request.path));
    if (!parent) return ErrorCode::kNoNode;
    if (!may(wire::kDelete, *parent) || !may_change(request.path)) return ErrorCode::kNoAuth;
    auto node = overlay_.find(request.path);
    if (!node) return ErrorCode::kNoNode;
    if (!is_expected(*node, request.version, node->version)) return ErrorCode::kBadVersion;
    if (node->child_count > 0) return ErrorCode::kNotEmpty;
    if (standing_.place == Standing::Place::kRecords && opens_subtree(request.path, *node)) return ErrorCode::kNotEmpty;
    if (standing_.place == Standing::Place::kCredentials && !is_valid_credential(request.path, std::nullopt))
        return ErrorCode::kBadArguments;
    put(wire::DeleteTxn{request.path}, body);
    count_usage(request.path, {.count = -1, .bytes = -node->data_bytes});
    overlay_.remove(request.path, std::move(*node));
    return ErrorCode::kOk;
}

ErrorCode OperationPreparer::prepare_check(const wire::VersionedRequest& request, std::string& body) {
    if (!valid_path(request.path)) return ErrorCode::kBadArguments;
    if (!admits(wire::kRead, request.path)) return ErrorCode::kNoAuth;
    const auto node = overlay_.find(request.path);
    if (!node) return ErrorCode::kNoNode;
    if (!may(wire::kRead, *node)) return ErrorCode::kNoAuth;
    if (!is_expected(*node, request.version, node->version)) return ErrorCode::kBadVersion;
    put(wire::CheckTxn{request.path, request.version}, body);
    return ErrorCode::kOk;
}

ErrorCode OperationPreparer::prepare(OpCode, const wire::SetDataRequest& request, std::string& body) {
    if (!admits(wire::kWrite, request.path)) return ErrorCode::kNoAuth;
    const HashedPath path(request.path);
    auto node = overlay_.find(path);
    // A node's path was validated when it was created. Only the root has a second name.
    if (!node || request.path.empty()) return valid_path(request.path) ? ErrorCode::kNoNode : ErrorCode::kBadArguments;
    if (!may(wire::kWrite, *node) || !may_change(request.path)) return ErrorCode::kNoAuth;
    const auto bytes = static_cast<std::int64_t>(request.data.value_or("").size());
    if (over_quota(request.path, {.bytes = bytes - node->data_bytes})) return ErrorCode::kQuotaExceeded;
    if (!is_expected(*node, request.version, node->version)) return ErrorCode::kBadVersion;
    if (standing_.place == Standing::Place::kRecords && !is_valid_record(request.path, request.data.value_or(""), true))
        return ErrorCode::kBadArguments;
    if (standing_.place == Standing::Place::kCredentials &&
        !is_valid_credential(request.path, request.data.value_or("")))
        return ErrorCode::kBadArguments;
    if (!may_add_details(request.path, *node)) return ErrorCode::kSystemError;
    if (bytes > node->data_bytes && !grow(request.path, static_cast<std::uint64_t>(bytes - node->data_bytes)))
        return ErrorCode::kSystemError;
    count_usage(request.path, {.bytes = bytes - node->data_bytes});
    node->version = successor(node->version);
    node->data_bytes = static_cast<std::int32_t>(bytes);
    node->mzxid = context_.zxid;
    node->mtime_ms = time_ms();
    put(wire::SetDataTxn{request.path, request.data, node->version}, body);
    overlay_.change(path, std::move(*node));
    return ErrorCode::kOk;
}

ErrorCode OperationPreparer::prepare(OpCode, const wire::SetAclRequest& request, std::string& body) {
    if (!valid_path(request.path)) return ErrorCode::kBadArguments;
    auto acl = normalized_acl(request.acl, context_.identities, options_.acl_schemes);
    if (!acl) return ErrorCode::kInvalidAcl;
    if (!admits(wire::kAdmin, request.path)) return ErrorCode::kNoAuth;
    auto node = overlay_.find(request.path);
    if (!node) return ErrorCode::kNoNode;
    if (!may(wire::kAdmin, *node) || !may_change(request.path)) return ErrorCode::kNoAuth;
    if (!is_expected(*node, request.version, node->aversion)) return ErrorCode::kBadVersion;
    if (standing_.place == Standing::Place::kCredentials &&
        (request.path != kCredentialsPath || *acl != credentials_acl())) {
        refuse_record(request.path, "its ACL cannot change");
        return ErrorCode::kBadArguments;
    }
    if (!may_add_details(request.path, *node)) return ErrorCode::kSystemError;
    if (!open(*acl) && !grow(request.path, AclTable::memory_bytes_of(*acl))) return ErrorCode::kSystemError;
    node->aversion = successor(node->aversion);
    put(wire::SetAclTxn{request.path, *acl, node->aversion}, body);
    node->acl_in_flight = std::make_shared<const AclList>(std::move(*acl));
    overlay_.change(request.path, std::move(*node));
    return ErrorCode::kOk;
}

/// deleteContainer. The reaper chose the node from the tree; since then a proposal in flight may have given it a child
/// or new data, so check again.
ErrorCode OperationPreparer::prepare(OpCode, const wire::PathRequest& request, std::string& body) {
    if (!has_slash_and_no_nul(request.path) || special_path(request.path)) return ErrorCode::kBadArguments;
    auto node = overlay_.find(request.path);
    if (!node) return ErrorCode::kNoNode;
    if (node->child_count > 0) return ErrorCode::kNotEmpty;
    const auto kind = kind_of(node->owner);
    const bool disposable =
        kind == Kind::kPersistent && node->aversion == 0 &&
        wire::has_disposable_mark(node->version, node->czxid, node->mzxid, static_cast<std::size_t>(node->data_bytes));
    const bool reapable = kind == Kind::kContainer || disposable || (kind == Kind::kTtl && ttl_over(*node));
    if (!reapable) return ErrorCode::kBadVersion;
    put(wire::DeleteTxn{request.path}, body);
    overlay_.remove(request.path, std::move(*node));
    return ErrorCode::kOk;
}

std::int64_t OperationPreparer::owner_of(OpCode op, const Creation& creation) const {
    if (op == OpCode::kCreateContainer) return kContainerOwner;
    if (ephemeral(creation.node.mode)) return static_cast<std::int64_t>(context_.session);
    return with_ttl(creation.node.mode) ? ttl_owner(creation.ttl_ms) : kPersistentOwner;
}

bool OperationPreparer::may(std::int32_t permission, const PendingNode& node) {
    if (!options_.check_acls || (!node.acl_in_flight && node.acl == AclId::kOpen)) return true;
    if (permission != wire::kRead && standing_.is_of_operators()) return true;
    if (node.acl_in_flight) checked_.push_back(node.acl_in_flight);
    return permissions_.allow(overlay_.acl_of(node), permission);
}

bool OperationPreparer::admits_all_below(std::int32_t permission, std::string_view path) {
    return std::ranges::all_of(state_.tenants.below(path), [&](const Tenant* tenant) {
        return (granted(*tenant, permissions_) & permission) != 0;
    });
}

bool OperationPreparer::may_change(std::string_view path) {
    if (!needs_reconfig_permission(path)) return true;
    const auto members = overlay_.find(kConfigPath);
    return members && may(wire::kWrite, *members);
}

bool OperationPreparer::is_valid_record(std::string_view path, std::string_view data, bool persistent) {
    return !refuse_record(path, tenant_changes_.check(path, data, persistent));
}

/// False if `why` is empty.
bool OperationPreparer::refuse_record(std::string_view path, std::string why) {
    if (why.empty()) return false;
    prepared_.record_fault = std::move(why);
    prepared_.path = path;
    return true;
}

bool OperationPreparer::is_valid_credential(std::string_view path, std::optional<std::string_view> data) {
    static const FileTokens kNoFiles;
    if (parent_path(path) != kCredentialsPath) return true;
    if (!credential_changes_)
        credential_changes_ = std::make_unique<CredentialChanges>(
            state_.credentials, context_.file_tokens ? *context_.file_tokens : kNoFiles, context_.time);
    // The checks do not know a record whose creation is still in flight.
    const auto node = overlay_.find(path);
    if (node && !state_.tree.find(path)) return !refuse_record(path, "it is just being created. Try again");
    if (refuse_record(path, credential_changes_->check(base_name(path), data))) return false;
    prepared_.changes_access = prepared_.changes_access || credential_changes_->restricts();
    return true;
}

/// Whether deleting the record would leave nodes open by mistake. A multi that means to sets the record first.
bool OperationPreparer::opens_subtree(std::string_view path, const PendingNode& record) {
    if (!standing_.tenant || record.mzxid == context_.zxid || !overlay_.find(standing_.tenant->subtree)) return false;
    return refuse_record(path, "deleting it would open its subtree. Use zabctl tenant remove");
}

/// Without tenants, this is ZooKeeper's check: it ignores the proposals in flight, also refuses a write that frees too
/// little, and takes a hard quota for a soft one unless it is enforced.
bool OperationPreparer::exceeds_quota(std::string_view path, QuotaDelta delta) {
    const bool strict = !state_.tenants.empty();
    if (strict && delta.count == 0 && delta.bytes <= 0) return false;
    auto excess = over_tenant_quota(delta) ? QuotaExcess::kHard : QuotaExcess::kNone;
    if (excess == QuotaExcess::kNone && !state_.quotas.empty()) {
        const auto quota = strict ? state_.quotas.covering(path) : std::nullopt;
        excess = quota_excess(state_.tree, state_.quotas, path, delta,
                              quota ? overlay_.usage_in_flight(*quota) : QuotaDelta{});
    }
    const bool refused = excess == QuotaExcess::kHard && (strict || options_.enforce_quota);
    if (excess != QuotaExcess::kNone) hit(refused ? Limit::kHardQuota : Limit::kSoftQuota, path);
    return refused;
}

bool OperationPreparer::over_tenant_quota(QuotaDelta delta) const {
    if (standing_.place != Standing::Place::kSubtree || standing_.tenant->quota == TenantQuota{}) return false;
    const auto& tenant = *standing_.tenant;
    const auto stored = Tenants::usage_of(tenant, state_.tree);
    const auto in_flight = overlay_.usage_in_flight(tenant.name);
    const auto exceeds = [](std::optional<std::uint64_t> max, std::uint64_t used, std::int64_t before,
                            std::int64_t more) {
        return max && more > 0 && std::cmp_greater(static_cast<std::int64_t>(used) + before + more, *max);
    };
    return (exceeds(tenant.quota.nodes, stored.nodes, in_flight.count, delta.count) ||
            exceeds(tenant.quota.bytes, stored.data_bytes, in_flight.bytes, delta.bytes)) &&
           !is_operator(context_.identities);
}

void OperationPreparer::add_usage(std::string_view path, QuotaDelta delta) {
    if (delta == QuotaDelta{}) return;
    if (standing_.place == Standing::Place::kSubtree && standing_.tenant->quota != TenantQuota{})
        overlay_.add_usage(standing_.tenant->name, delta);
    if (state_.quotas.empty()) return;
    if (const auto quota = state_.quotas.covering(path)) overlay_.add_usage(*quota, delta);
}

/// A tree that has reached its memory budget stays writable until memory really runs out.
bool OperationPreparer::may_add_details(std::string_view path, const PendingNode& node) {
    const bool plain = node.owner == kPersistentOwner && node.version == 0 && node.aversion == 0 && node.creations == 0;
    return !context_.memory_exhausted || !plain || grow(path, sizeof(NodeDetails));
}

/// Limits, tenants and credentials are exempt, because the operator may need to limit the very tenant that has filled the memory.
bool OperationPreparer::grow(std::string_view path, std::uint64_t bytes) {
    if (prepared_.growth_bytes + bytes > context_.growth_bytes_max && path != kLimitsPath &&
        !standing_.is_of_operators()) {
        hit(Limit::kMemory, path);
        return false;
    }
    prepared_.growth_bytes += bytes;
    return true;
}

bool OperationPreparer::ttl_over(const PendingNode& node) const {
    return time_ms() - node.mtime_ms > ttl_of(node.owner);
}

// --- multis, and Keeper's operations --------------------------------------------------------------------------------

template <class Field>
constexpr Field kAny{-1};
template <>
constexpr Zxid kAny<Zxid> = kZxidUnknown;

bool stat_matches(const wire::Stat& wanted, const wire::Stat& stat) {
    const auto same = [&]<class Field>(Field wire::Stat::* field) {
        return wanted.*field == stat.*field || wanted.*field == kAny<Field>;
    };
    using S = wire::Stat;
    return same(&S::czxid) && same(&S::mzxid) && same(&S::ctime) && same(&S::mtime) && same(&S::version) &&
           same(&S::cversion) && same(&S::aversion) && same(&S::ephemeral_owner) && same(&S::data_length) &&
           same(&S::num_children) && same(&S::pzxid);
}

/// Appends a wire::MultiTxn piece by piece. Keeper's operations become ZooKeeper's here (wire/keeper.hpp).
class MultiPreparer {
public:
    /// `txn` should not grow beyond `end_max`.
    MultiPreparer(OperationPreparer& preparer, const Overlay& overlay, std::string& txn, std::size_t end_max)
        : preparer_(preparer), overlay_(overlay), txn_(txn), count_at_(txn.size()), end_max_(end_max) {
        put(count_, txn_);
    }

    /// After an error, the caller discards the transaction and its changes of the overlay.
    ErrorCode add(RequestedOperation& operation) {
        if (!is_keeper(operation.op)) return add_plain(operation);
        const auto error = preparer_.noting_refusal(add_effects(operation), operation);
        if (error != ErrorCode::kOk) return error;
        put(wire::SubTxn{OpCode::kCheck, wire::encoded(wire::CheckTxn{kRootPath, -1})}, txn_);
        ++count_;
        return ErrorCode::kOk;
    }
    void finish() { wire::InPlaceEncoder(&txn_[count_at_]).put_int(count_); }

private:
    static constexpr std::int64_t kDeleteBytes = 12;  // besides its path

    /// An operation that fails leaves no trace.
    ErrorCode add_plain(RequestedOperation& operation);
    ErrorCode add_as(OpCode op, WriteRecord request, std::initializer_list<ErrorCode> ignored = {});
    ErrorCode add_effects(RequestedOperation& operation);
    ErrorCode check_not_exists(const wire::VersionedRequest& request);
    ErrorCode check_stat(const wire::CheckStatRequest& request);
    ErrorCode remove_recursive(const wire::RemoveRecursiveRequest& request, std::size_t bytes_after);
    /// Also true if there is no parent.
    [[nodiscard]] bool parent_permits(std::int32_t permission, std::string_view path);

    OperationPreparer& preparer_;
    const Overlay& overlay_;
    std::string& txn_;
    const std::size_t count_at_;
    const std::size_t end_max_;
    std::int32_t count_ = 0;
    std::int64_t removable_nodes_ = static_cast<std::int64_t>(end_max_ - count_at_) / kDeleteBytes;
};

ErrorCode MultiPreparer::add_plain(RequestedOperation& operation) {
    const auto begin = txn_.size();
    wire::Encoder out(txn_);
    wire::encode_fields(out, operation.op, std::int32_t{0});  // a wire::SubTxn, whose length is not known yet
    const auto body = txn_.size();
    if (const auto error = preparer_.run(operation, txn_); error != ErrorCode::kOk) {
        txn_.resize(begin);
        return error;
    }
    wire::InPlaceEncoder(&txn_[body - sizeof(std::int32_t)]).put_int(static_cast<std::int32_t>(txn_.size() - body));
    ++count_;
    return ErrorCode::kOk;
}

ErrorCode MultiPreparer::add_as(OpCode op, WriteRecord request, std::initializer_list<ErrorCode> ignored) {
    RequestedOperation operation{op, std::move(request)};
    const auto error = add_plain(operation);
    return std::ranges::count(ignored, error) != 0 ? ErrorCode::kOk : error;
}

ErrorCode MultiPreparer::add_effects(RequestedOperation& operation) {
    using enum wire::ErrorCode;
    auto& request = operation.request;
    if (!valid_path(requested_path(operation))) return kBadArguments;
    if (!preparer_.admits(permission_for(operation.op), requested_path(operation))) return kNoAuth;
    switch (operation.op) {
        case OpCode::kCheckNotExists: return check_not_exists(std::get<wire::VersionedRequest>(request));
        case OpCode::kCheckStat: return check_stat(std::get<wire::CheckStatRequest>(request));
        case OpCode::kTryRemove: return add_as(OpCode::kDelete, request, {kNoNode, kBadVersion, kNotEmpty});
        case OpCode::kRemoveRecursive:
            return remove_recursive(std::get<wire::RemoveRecursiveRequest>(request), operation.bytes_after);
        default: ZABD_ASSERT(operation.op == OpCode::kCreateIfNotExists);
    }
    const auto mode = std::get<Creation>(request).node.mode;
    if (mode != CreateMode::kPersistent && mode != CreateMode::kEphemeral) return kBadArguments;
    return add_as(OpCode::kCreate, std::move(request), {kNodeExists});
}

bool MultiPreparer::parent_permits(std::int32_t permission, std::string_view path) {
    const auto parent = overlay_.find(parent_path(path));
    return !parent || preparer_.may(permission, *parent);
}

ErrorCode MultiPreparer::check_not_exists(const wire::VersionedRequest& request) {
    if (!parent_permits(wire::kRead, request.path)) return ErrorCode::kNoAuth;
    const auto node = overlay_.find(request.path);
    return node && version_matches(request.version, node->version) ? ErrorCode::kNodeExists : ErrorCode::kOk;
}

ErrorCode MultiPreparer::check_stat(const wire::CheckStatRequest& request) {
    const auto node = overlay_.find(request.path);
    if (!node) return ErrorCode::kNoNode;
    if (!preparer_.may(wire::kRead, *node)) return ErrorCode::kNoAuth;
    const bool same = version_matches(request.version, node->version) && stat_matches(request.stat, stat_of(*node));
    return same ? ErrorCode::kOk : ErrorCode::kBadVersion;
}

/// A subtree that is too large for us gets NotEmpty too, because ClickHouse then deletes it node by node. So that the
/// transaction does not overflow later, it leaves space for the operations that follow, at twice their requests' size.
ErrorCode MultiPreparer::remove_recursive(const wire::RemoveRecursiveRequest& request, std::size_t bytes_after) {
    constexpr std::int64_t kCheckBytes = 17;
    if (special_path(request.path)) return ErrorCode::kBadArguments;
    if (!parent_permits(wire::kDelete, request.path) || !preparer_.admits_all_below(wire::kDelete, request.path))
        return ErrorCode::kNoAuth;
    if (!overlay_.find(request.path)) return ErrorCode::kOk;
    const auto space = static_cast<std::int64_t>(end_max_ - txn_.size() - 2 * bytes_after) - kCheckBytes;
    SubtreeBudget budget{.nodes = removable_nodes_, .path_bytes = space};
    const auto paths = overlay_.subtree(request.path, static_cast<std::uint32_t>(request.nodes_max), budget);
    if (paths) budget.path_bytes -= std::ssize(*paths) * kDeleteBytes;
    if (budget.exceeded()) preparer_.hit(Limit::kSubtreeSize, request.path);
    if (!paths || budget.exceeded()) return ErrorCode::kNotEmpty;
    removable_nodes_ = budget.nodes;
    for (const auto& path : *paths) {
        if (!preparer_.may(wire::kDelete, overlay_.find(path).value())) return ErrorCode::kNoAuth;
        if (const auto error = add_as(OpCode::kDelete, wire::VersionedRequest{path}); error != ErrorCode::kOk)
            return error;
    }
    return ErrorCode::kOk;
}

// --- transactions ----------------------------------------------------------------------------------------------------

void put_header(OpCode type, const WriteContext& context, std::string& txn) {
    const auto time_ms = static_cast<std::int64_t>(context.time);
    put(wire::TxnHeader{context.session, context.xid, context.zxid, time_ms, type}, txn);
}

/// Appends the transaction body of a single operation.
ErrorCode put_operation(OperationPreparer& preparer, OpCode op, std::string_view request, std::string& txn) {
    wire::Decoder in(request);
    auto operation = decode_single_request(op, in);
    return in.failed() ? ErrorCode::kMarshallingError : preparer.run(operation, txn);
}

/// The same for one of Keeper's, whose transaction is a multi.
ErrorCode put_keeper_operation(MultiPreparer multi, OpCode op, std::string_view request) {
    wire::Decoder in(request);
    auto operation = decode_single_request(op, in);
    const auto error = in.failed() ? ErrorCode::kMarshallingError : multi.add(operation);
    multi.finish();
    return error;
}

/// Every operation becomes an error, so that nothing is applied. Those before the failed one have error code 0.
void put_failed_multi(std::size_t operations, std::size_t failed, ErrorCode error, std::string& txn) {
    const auto before = wire::encoded(wire::ErrorTxn{ErrorCode::kOk});
    const auto at = wire::encoded(wire::ErrorTxn{error});
    const auto after = wire::encoded(wire::ErrorTxn{ErrorCode::kRuntimeInconsistency});
    wire::MultiTxn multi;
    for (std::size_t i = 0; i < operations; ++i)
        multi.operations.push_back({OpCode::kError, i < failed ? before : i == failed ? at : after});
    put(multi, txn);
}

/// Appends the transaction body of a multi. Returns an error only if the whole multi is invalid. If an operation fails,
/// the body says so and the overlay is rolled back.
ErrorCode put_multi(OperationPreparer& preparer, Overlay& overlay, std::size_t end_max, std::string_view request,
                    std::string& txn) {
    auto operations = decode_multi_request(request);
    if (!operations) return ErrorCode::kMarshallingError;
    preparer.prefetch_nodes(*operations);
    const auto begin = txn.size();
    MultiPreparer multi(preparer, overlay, txn, end_max);
    for (std::size_t i = 0; i < operations->size(); ++i) {
        if (const auto error = multi.add((*operations)[i]); error != ErrorCode::kOk) {
            overlay.rollback();
            preparer.prepared().growth_bytes = 0;
            preparer.prepared().changes_access = false;
            txn.resize(begin);
            put_failed_multi(operations->size(), i, error, txn);
            return ErrorCode::kOk;
        }
        if (txn.size() > end_max) return ErrorCode::kMarshallingError;
    }
    multi.finish();
    return ErrorCode::kOk;
}

}  // namespace

Prepared Preparer::prepare(OpCode op, std::string_view body, const WriteContext& context, std::string& txn) {
    const auto begin = txn.size();
    const auto pending_paths = overlay_.size();
    put_header(is_keeper(op) ? OpCode::kMulti : op, context, txn);
    overlay_.begin(context.zxid);
    OperationPreparer preparer(state_, overlay_, options_, objection_, context);
    const auto end_max = begin + std::min(options_.txn_bytes_max, context.txn_bytes_max);
    auto error = op == OpCode::kMulti ? put_multi(preparer, overlay_, end_max, body, txn)
                 : is_keeper(op)      ? put_keeper_operation({preparer, overlay_, txn, end_max}, op, body)
                                      : put_operation(preparer, op, body, txn);
    auto& prepared = preparer.prepared();
    if (txn.size() > end_max) {
        error = ErrorCode::kMarshallingError;
        prepared = {.limit = Limit::kTransactionBytes};
    }
    if (error == ErrorCode::kOk) {
        overlay_.commit();
        return std::move(prepared);
    }
    overlay_.rollback();
    ZABD_ASSERT(overlay_.size() == pending_paths);  // a failed request leaves no trace
    txn.resize(begin);
    prepare_error(error, context, txn);
    prepared.growth_bytes = 0;
    prepared.changes_access = false;
    return std::move(prepared);
}

bool Preparer::may_reconfig(Identities identities) {
    const auto node = overlay_.find(HashedPath(kConfigPath));
    WriteContext context;
    context.identities = identities;
    return node && OperationPreparer(state_, overlay_, options_, objection_, context).may(wire::kWrite, *node);
}

void Preparer::prepare_reconfig(std::string_view members, const WriteContext& context, std::string& txn) {
    const HashedPath path(kConfigPath);
    auto node = overlay_.find(path);
    if (!node) return prepare_error(ErrorCode::kNoNode, context, txn);
    if (!may_reconfig(context.identities)) return prepare_error(ErrorCode::kNoAuth, context, txn);
    node->version = -1;
    node->data_bytes = static_cast<std::int32_t>(members.size());
    node->mzxid = context.zxid;
    node->mtime_ms = static_cast<std::int64_t>(context.time);
    put_header(OpCode::kReconfig, context, txn);
    put(wire::SetDataTxn{kConfigPath, members, node->version}, txn);
    overlay_.begin(context.zxid);
    overlay_.change(path, std::move(*node));
    overlay_.commit();
}

void Preparer::prepare_error(ErrorCode error, const WriteContext& context, std::string& txn) {
    put_header(OpCode::kError, context, txn);
    put(wire::ErrorTxn{error}, txn);
}

void Preparer::prepare_create_session(std::int32_t timeout_ms, const WriteContext& context, std::string& txn) {
    put_header(OpCode::kCreateSession, context, txn);
    put(wire::CreateSessionTxn{timeout_ms}, txn);
}

void Preparer::prepare_close_session(const WriteContext& context, std::string& txn) {
    const auto paths = overlay_.ephemerals_of(context.session);
    overlay_.begin(context.zxid);
    for (const auto& path : paths) {
        auto node = overlay_.find(path);
        ZABD_ASSERT(node.has_value());
        overlay_.remove(path, std::move(*node));
    }
    overlay_.commit();
    put_header(OpCode::kCloseSession, context, txn);
    put(wire::CloseSessionTxn{{paths.begin(), paths.end()}}, txn);
}

void Preparer::prepare_unlisted_close(const WriteContext& context, std::string& txn) {
    put_header(OpCode::kCloseSession, context, txn);
}

}  // namespace zabd::znode
