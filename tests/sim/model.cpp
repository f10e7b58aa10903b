#include "tests/sim/model.hpp"

#include "base/assert.hpp"
#include "wire/acl.hpp"
#include "wire/jute.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::sim {

using wire::CreateMode;
using wire::ErrorCode;
using wire::EventType;
using wire::OpCode;

namespace {

std::string name_of(std::string_view path) { return std::string(path.substr(path.rfind('/') + 1)); }

bool version_fits(std::int32_t wanted, std::int32_t actual) { return wanted == -1 || wanted == actual; }

std::int32_t wrapped(std::int64_t value) { return static_cast<std::int32_t>(value); }

/// -1 means any version, so no write gives it.
std::int32_t version_after(std::int32_t version) { return version == -2 ? 0 : wrapped(version + 1L); }

bool may(const Model::Node& node, std::int32_t permission) { return (node.permissions & permission) != 0; }

template <class Record>
Record next(wire::Decoder& in) {
    Record record{};
    wire::decode(in, record);
    ZABD_ASSERT(!in.failed());
    return record;
}

bool is_sequential(CreateMode mode) {
    return mode == CreateMode::kPersistentSequential || mode == CreateMode::kEphemeralSequential ||
           mode == CreateMode::kPersistentSequentialTtl;
}

Model::Kind kind_of(CreateMode mode) {
    switch (mode) {
        case CreateMode::kEphemeral:
        case CreateMode::kEphemeralSequential: return Model::Kind::kEphemeral;
        case CreateMode::kContainer: return Model::Kind::kContainer;
        case CreateMode::kPersistentTtl:
        case CreateMode::kPersistentSequentialTtl: return Model::Kind::kTtl;
        default: return Model::Kind::kPersistent;
    }
}

}  // namespace

std::int32_t permissions_in(const wire::AclList& acl) {
    ZABD_ASSERT(acl.size() == 1 || (acl.size() == 2 && acl.back().id.id == kFriendAddress));
    return acl.front().permissions | (acl.size() == 1 ? 0 : kFriendReads);
}

Model::Model() {
    Node node;
    node.data = "";
    for (const auto* path : {"/", "/zookeeper", "/zookeeper/quota", "/zookeeper/config"}) nodes_[path] = node;
    // As ZooKeeper starts: with children that nobody created.
    nodes_["/"].children = {"zookeeper"};
    nodes_["/"].stat.cversion = -1;
    nodes_["/zookeeper"].children = {"quota", "config"};
    nodes_["/zookeeper"].stat.cversion = -2;
    nodes_["/zookeeper/config"].permissions = wire::kRead;
    nodes_["/zookeeper/config"].stat.aversion = -1;
}

void Model::set_counters(const std::string& path, const Counters& counters) {
    auto& node = nodes_.at(path);
    node.stat.version = counters.version;
    node.stat.aversion = counters.aversion;
    node.creations = counters.creations;
    node.stat.cversion = wrapped(2L * counters.creations - std::ssize(node.children));
}

// --- transactions ----------------------------------------------------------------------------------------------------

Outcome Model::write(OpCode op, std::string_view body, const Place& place) {
    events_.clear();
    before_.clear();
    if (op == OpCode::kMulti) return multi(body, place);
    if (op == OpCode::kCloseSession) return close_session(place);
    wire::Decoder in(body);
    auto done = perform(op, in, place);
    if (done.error != ErrorCode::kOk) return {.error = done.error, .body = {}, .events = {}};
    return {.error = ErrorCode::kOk, .body = std::move(done.body), .events = std::move(events_)};
}

void Model::open_session(SessionId session, std::int32_t timeout_ms) { sessions_[session] = timeout_ms; }

Outcome Model::close_session(const Place& place, bool listed) {
    events_.clear();
    before_.clear();
    auto paths = ephemerals_of(place.session);
    if (listed) std::ranges::sort(paths);
    for (const auto& path : paths) remove_node(path, place);
    sessions_.erase(place.session);
    return {.error = ErrorCode::kOk, .body = {}, .events = std::move(events_)};
}

Outcome Model::reap(std::string_view path, const Place& place) {
    events_.clear();
    before_.clear();
    const auto* node = find(path);
    if (!node) return {.error = ErrorCode::kNoNode, .body = {}, .events = {}};
    if (!node->children.empty()) return {.error = ErrorCode::kNotEmpty, .body = {}, .events = {}};
    const bool over = node->kind == Kind::kTtl && place.time_ms - node->stat.mtime > node->ttl_ms;
    if (node->kind != Kind::kContainer && !over) return {.error = ErrorCode::kBadVersion, .body = {}, .events = {}};
    remove_node(std::string(path), place);
    return {.error = ErrorCode::kOk, .body = {}, .events = std::move(events_)};
}

Model::Done Model::perform(OpCode op, wire::Decoder& in, const Place& place) {
    switch (op) {
        case OpCode::kCreate:
        case OpCode::kCreate2:
        case OpCode::kCreateContainer: return create(op, next<wire::CreateRequest>(in), 0, place);
        case OpCode::kCreateTtl: {
            auto request = next<wire::CreateTtlRequest>(in);
            return create(op, {request.path, request.data, std::move(request.acl), request.mode}, request.ttl_ms,
                          place);
        }
        case OpCode::kDelete: return remove(next<wire::VersionedRequest>(in), place);
        case OpCode::kSetData: return set_data(next<wire::SetDataRequest>(in), place);
        case OpCode::kSetAcl: return set_acl(next<wire::SetAclRequest>(in));
        case OpCode::kCheck: return check(next<wire::VersionedRequest>(in));
        case OpCode::kCheckNotExists: return check_not_exists(next<wire::VersionedRequest>(in));
        case OpCode::kCheckStat: return check_stat(next<wire::CheckStatRequest>(in));
        case OpCode::kCreateIfNotExists: return create_if_not_exists(next<wire::CreateRequest>(in), place);
        case OpCode::kTryRemove: return try_remove(next<wire::VersionedRequest>(in), place);
        case OpCode::kRemoveRecursive: return remove_recursive(next<wire::RemoveRecursiveRequest>(in), place);
        default: break;
    }
    fatal("an operation that the model does not know");
}

Outcome Model::multi(std::string_view body, const Place& place) {
    wire::Decoder in(body);
    std::vector<Done> done;
    std::optional<std::size_t> failed;
    for (;;) {
        const auto header = next<wire::MultiHeader>(in);
        if (header.done) break;
        done.push_back(perform(header.op, in, place));
        if (!failed && done.back().error != ErrorCode::kOk) {
            failed = done.size() - 1;
            roll_back();
        }
    }
    if (failed) roll_back();  // also what was done after the failure, only to read on
    Outcome outcome;
    wire::Encoder out(outcome.body);
    for (std::size_t n = 0; n < done.size(); ++n) {
        if (!failed) {
            wire::encode(out, wire::MultiHeader{done[n].answered_as, false, ErrorCode::kOk});
            out.put_raw(done[n].body);
            continue;
        }
        const auto error = n < *failed    ? ErrorCode::kOk
                           : n == *failed ? done[n].error
                                          : ErrorCode::kRuntimeInconsistency;
        wire::encode(out, wire::MultiHeader{OpCode::kError, false, error});
        wire::encode(out, wire::ErrorReply{error});
    }
    wire::encode(out, wire::kMultiEnd);
    if (!failed) outcome.events = std::move(events_);
    return outcome;
}

Model::Done Model::create(OpCode op, const wire::CreateRequest& request, std::int64_t ttl_ms, const Place& place) {
    const auto parent_path = parent_of(request.path);
    const auto* parent = find(parent_path);
    if (!parent) return {.error = ErrorCode::kNoNode, .body = {}};
    if (!may(*parent, wire::kCreate)) return {.error = ErrorCode::kNoAuth, .body = {}};
    if (is_sequential(request.mode) && (parent->creations < 0 || parent->creations == INT32_MAX))
        return {.error = ErrorCode::kBadArguments, .body = {}};
    std::string path(request.path);
    if (is_sequential(request.mode)) path += fmt::format("{:010}", parent->creations);
    if (find(path)) return {.error = ErrorCode::kNodeExists, .body = {}};
    if (parent->kind == Kind::kEphemeral) return {.error = ErrorCode::kNoChildrenForEphemerals, .body = {}};

    auto& above = change(parent_path);
    const bool again = above.creations == -2;  // an exhausted counter stays negative, and skips -1
    above.creations = again ? INT32_MIN : wrapped(above.creations + 1L);
    above.stat.cversion = wrapped(above.stat.cversion + (again ? 3L : 1L));
    above.stat.pzxid = place.zxid;
    above.children.push_back(name_of(path));
    auto& node = change(path);
    node.number = ++created_;
    if (request.data) node.data = std::string(*request.data);
    node.kind = kind_of(request.mode);
    node.ttl_ms = ttl_ms;
    node.permissions = permissions_in(request.acl.value());
    node.stat.czxid = node.stat.mzxid = node.stat.pzxid = place.zxid;
    node.stat.ctime = node.stat.mtime = place.time_ms;
    if (node.kind == Kind::kEphemeral) {
        node.owner = place.session;
        node.stat.ephemeral_owner = static_cast<std::int64_t>(place.session);
    }
    cause(EventType::kNodeCreated, path, node);
    cause(EventType::kNodeChildrenChanged, parent_path, nodes_.at(parent_path));
    if (op == OpCode::kCreate)
        return {.error = ErrorCode::kOk, .answered_as = op, .body = wire::encoded(wire::PathReply{path})};
    return {.error = ErrorCode::kOk,
            .answered_as = OpCode::kCreate2,
            .body = wire::encoded(wire::PathStatReply{path, stat_of(node)})};
}

Model::Done Model::remove(const wire::VersionedRequest& request, const Place& place) {
    const auto* parent = find(parent_of(request.path));
    if (!parent) return {.error = ErrorCode::kNoNode, .body = {}};
    if (!may(*parent, wire::kDelete)) return {.error = ErrorCode::kNoAuth, .body = {}};
    const auto* node = find(request.path);
    if (!node) return {.error = ErrorCode::kNoNode, .body = {}};
    if (!version_fits(request.version, node->stat.version)) return {.error = ErrorCode::kBadVersion, .body = {}};
    if (!node->children.empty()) return {.error = ErrorCode::kNotEmpty, .body = {}};
    remove_node(std::string(request.path), place);
    return {.error = ErrorCode::kOk, .answered_as = OpCode::kDelete, .body = {}};
}

Model::Done Model::set_data(const wire::SetDataRequest& request, const Place& place) {
    const std::string path(request.path);
    const auto* before = find(path);
    if (!before) return {.error = ErrorCode::kNoNode, .body = {}};
    if (!may(*before, wire::kWrite)) return {.error = ErrorCode::kNoAuth, .body = {}};
    if (!version_fits(request.version, before->stat.version)) return {.error = ErrorCode::kBadVersion, .body = {}};
    auto& node = change(path);
    node.data.reset();
    if (request.data) node.data = std::string(*request.data);
    node.stat.version = version_after(node.stat.version);
    node.stat.mzxid = place.zxid;
    node.stat.mtime = place.time_ms;
    cause(EventType::kNodeDataChanged, path, node);
    return {.error = ErrorCode::kOk,
            .answered_as = OpCode::kSetData,
            .body = wire::encoded(wire::StatReply{stat_of(node)})};
}

Model::Done Model::set_acl(const wire::SetAclRequest& request) {
    const std::string path(request.path);
    const auto* before = find(path);
    if (!before) return {.error = ErrorCode::kNoNode, .body = {}};
    if (!may(*before, wire::kAdmin)) return {.error = ErrorCode::kNoAuth, .body = {}};
    if (!version_fits(request.version, before->stat.aversion)) return {.error = ErrorCode::kBadVersion, .body = {}};
    auto& node = change(path);
    node.permissions = permissions_in(request.acl.value());
    node.stat.aversion = version_after(node.stat.aversion);
    return {
        .error = ErrorCode::kOk, .answered_as = OpCode::kSetAcl, .body = wire::encoded(wire::StatReply{stat_of(node)})};
}

Model::Done Model::check(const wire::VersionedRequest& request) {
    const auto* node = find(request.path);
    if (!node) return {.error = ErrorCode::kNoNode, .body = {}};
    if (!may(*node, wire::kRead)) return {.error = ErrorCode::kNoAuth, .body = {}};
    if (!version_fits(request.version, node->stat.version)) return {.error = ErrorCode::kBadVersion, .body = {}};
    return {.error = ErrorCode::kOk, .answered_as = OpCode::kCheck, .body = {}};
}

Model::Done Model::check_not_exists(const wire::VersionedRequest& request) const {
    const auto* parent = find(parent_of(request.path));
    if (parent && !may(*parent, wire::kRead)) return {.error = ErrorCode::kNoAuth, .body = {}};
    const auto* node = find(request.path);
    if (node && version_fits(request.version, node->stat.version)) return {.error = ErrorCode::kNodeExists, .body = {}};
    return {.answered_as = OpCode::kCheckNotExists, .body = {}};
}

Model::Done Model::check_stat(const wire::CheckStatRequest& request) {
    if (auto done = check({request.path, request.version}); done.error != ErrorCode::kOk) return done;
    const auto fields_of = [](const wire::Stat& stat) {
        std::vector<std::string> fields;
        wire::Stat::fields(stat, [&](const auto&... field) { fields = {wire::encoded(field)...}; });
        return fields;
    };
    const auto fits = [](const std::string& wanted, const std::string& actual) {
        return wanted == actual || wanted == std::string(wanted.size(), '\xff');
    };
    if (!std::ranges::equal(fields_of(request.stat), fields_of(stat_of(*find(request.path))), fits))
        return {.error = ErrorCode::kBadVersion, .body = {}};
    return {.answered_as = OpCode::kCheckStat, .body = {}};
}

Model::Done Model::create_if_not_exists(const wire::CreateRequest& request, const Place& place) {
    if (is_sequential(request.mode)) return {.error = ErrorCode::kBadArguments, .body = {}};
    auto done = create(OpCode::kCreate, request, 0, place);
    if (done.error != ErrorCode::kOk && done.error != ErrorCode::kNodeExists) return done;
    return {.answered_as = OpCode::kCreateIfNotExists, .body = wire::encoded(wire::PathReply{request.path})};
}

Model::Done Model::try_remove(const wire::VersionedRequest& request, const Place& place) {
    if (auto done = remove(request, place); done.error == ErrorCode::kNoAuth) return done;
    return {.answered_as = OpCode::kTryRemove, .body = {}};
}

/// In descending order of the paths.
Model::Done Model::remove_recursive(const wire::RemoveRecursiveRequest& request, const Place& place) {
    const auto* parent = find(parent_of(request.path));
    if (parent && !may(*parent, wire::kDelete)) return {.error = ErrorCode::kNoAuth, .body = {}};
    std::vector<std::string> paths;
    for (const auto& [path, node] : nodes_)
        if (path == request.path || path.starts_with(std::string(request.path) + "/")) paths.push_back(path);
    if (std::ssize(paths) > request.nodes_max) return {.error = ErrorCode::kNotEmpty, .body = {}};
    if (!std::ranges::all_of(paths, [&](const auto& path) { return may(*find(path), wire::kDelete); }))
        return {.error = ErrorCode::kNoAuth, .body = {}};
    for (; !paths.empty(); paths.pop_back()) remove_node(paths.back(), place);
    return {.answered_as = OpCode::kRemoveRecursive, .body = {}};
}

void Model::remove_node(const std::string& path, const Place& place) {
    const auto parent_path = parent_of(path);
    const auto removed = change(path);
    auto& parent = change(parent_path);
    std::erase(parent.children, name_of(path));
    parent.stat.cversion = wrapped(parent.stat.cversion + 1L);
    parent.stat.pzxid = place.zxid;
    cause(EventType::kNodeDeleted, path, removed);
    cause(EventType::kNodeChildrenChanged, parent_path, parent);
    nodes_.erase(path);
}

// --- how a transaction is undone -------------------------------------------------------------------------------------

Model::Node& Model::change(const std::string& path) {
    const auto found = nodes_.find(path);
    before_.emplace_back(path, found == nodes_.end() ? std::nullopt : std::optional(found->second));
    return found == nodes_.end() ? nodes_[path] : found->second;
}

void Model::roll_back() {
    for (; !before_.empty(); before_.pop_back()) {
        auto& [path, node] = before_.back();
        if (node) {
            nodes_[path] = std::move(*node);
        } else {
            nodes_.erase(path);
        }
    }
    events_.clear();
}

void Model::cause(EventType type, const std::string& path, const Node& whose) {
    events_.push_back({type, path, may(whose, wire::kRead), whose.permissions});
}

// --- reads -----------------------------------------------------------------------------------------------------------

const Model::Node* Model::find(std::string_view path) const {
    const auto found = nodes_.find(path);
    return found == nodes_.end() ? nullptr : &found->second;
}

wire::Stat Model::stat_of(const Node& node) const {
    auto stat = node.stat;
    stat.data_length = static_cast<std::int32_t>(node.data.value_or("").size());
    stat.num_children = static_cast<std::int32_t>(node.children.size());
    return stat;
}

std::vector<std::string> Model::ephemerals_of(SessionId session) const {
    std::vector<std::pair<std::uint64_t, std::string>> owned;
    for (const auto& [path, node] : nodes_)
        if (node.kind == Kind::kEphemeral && node.owner == session) owned.emplace_back(node.number, path);
    std::ranges::sort(owned);
    std::vector<std::string> paths;
    for (auto& [number, path] : owned) paths.push_back(std::move(path));
    return paths;
}

Outcome Model::read(OpCode op, std::string_view body, SessionId session) const {
    Outcome outcome;
    wire::Encoder out(outcome.body);
    wire::Decoder in(body);
    if (op == OpCode::kSync) {
        wire::encode(out, wire::PathReply{next<wire::NullablePathRequest>(in).path});
        return outcome;
    }
    if (op == OpCode::kGetEphemerals) {
        wire::NamesReply names;
        const auto owned = ephemerals_of(session);
        names.names.assign(owned.begin(), owned.end());
        wire::encode(out, names);
        return outcome;
    }
    if (op == OpCode::kAddWatch) {
        wire::encode(out, wire::ErrorReply{});
        return outcome;
    }
    return op == OpCode::kMultiRead ? multi_read(in) : read_node(op, in);
}

Outcome Model::multi_read(wire::Decoder& in) const {
    Outcome outcome;
    wire::Encoder out(outcome.body);
    while (const auto op = wire::next_in_multi(in)) {
        const auto result = read_node(*op, in);
        const bool ok = result.error == ErrorCode::kOk;
        wire::encode(out, wire::MultiHeader{ok ? *op : OpCode::kError, false, result.error});
        out.put_raw(ok ? result.body : wire::encoded(result.error));
    }
    wire::encode(out, wire::kMultiEnd);
    return outcome;
}

Outcome Model::read_node(OpCode op, wire::Decoder& in) const {
    wire::ListWithContentsRequest request;
    if (op == OpCode::kListWithContents) {
        request = next<wire::ListWithContentsRequest>(in);
    } else {
        request.path = next<wire::ReadRequest>(in).path;
        if (op == OpCode::kFilteredList) request.filter = next<wire::ChildFilter>(in);
    }
    const auto* node = find(request.path);
    Outcome outcome;
    outcome.error = !node ? ErrorCode::kNoNode : !may(*node, wire::kRead) ? ErrorCode::kNoAuth : ErrorCode::kOk;
    if (outcome.error != ErrorCode::kOk) return outcome;
    if (is_listing(op)) return list(op, request, *node);
    outcome.body = op == OpCode::kExists ? wire::encoded(wire::StatReply{stat_of(*node)})
                                         : wire::encoded(wire::DataReply{node->data, stat_of(*node)});
    return outcome;
}

Outcome Model::list(OpCode op, const wire::ListWithContentsRequest& request, const Node& node) const {
    wire::ContentsReply reply;
    reply.stat = stat_of(node);
    for (const auto& name : node.children) {
        const auto& child = *find(std::string(request.path == "/" ? "" : request.path) + "/" + name);
        const bool ephemeral = child.kind == Kind::kEphemeral;
        if (request.filter == (ephemeral ? wire::ChildFilter::kNotEphemeral : wire::ChildFilter::kEphemeral)) continue;
        if ((request.with_stats || request.with_data) && !may(child, wire::kRead))
            return {.error = ErrorCode::kNoAuth, .body = {}, .events = {}};
        reply.names.emplace_back(name);
        if (request.with_stats) reply.stats.push_back(stat_of(child));
        if (request.with_data) reply.data.push_back(child.data ? std::string_view(*child.data) : "");
    }
    Outcome outcome;
    outcome.body = op == OpCode::kListWithContents ? wire::encoded(reply)
                   : op == OpCode::kGetChildren    ? wire::encoded(wire::NamesReply{reply.names})
                                                   : wire::encoded(wire::NamesStatReply{reply.names, reply.stat});
    return outcome;
}

}  // namespace zabd::sim
