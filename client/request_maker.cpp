#include "client/request_maker.hpp"

#include "client/error.hpp"
#include "client/event_queue.hpp"
#include "wire/children_page.hpp"
#include "wire/czxid_conditions.hpp"
#include "wire/inherited_acl.hpp"
#include "wire/jute.hpp"
#include "wire/owner_query.hpp"
#include "wire/place_request.hpp"

#include <optional>
#include <utility>
#include <vector>

namespace zabd::client {
namespace {

using wire::OpCode;

/// Checks the errors for which a server would close the connection or reply with a less clear error. The server checks
/// the rest.
bool is_valid_path(std::string_view path) {
    return path.starts_with('/') && (path.size() == 1 || !path.ends_with('/')) &&
           path.find('\0') == std::string_view::npos;
}

void check_path(Request& request, std::string_view path) {
    if (!is_valid_path(path)) request.error = Errc::kBadArguments;
}

bool sequential(CreateMode mode) {
    return mode == CreateMode::kPersistentSequential || mode == CreateMode::kEphemeralSequential ||
           mode == CreateMode::kPersistentSequentialTtl;
}

void encode_create(wire::Encoder& out, OpCode op, const wire::CreateRequest& create, std::int64_t ttl_ms) {
    if (op == OpCode::kCreateTtl) {
        wire::encode(out, wire::CreateTtlRequest{create.path, create.data, create.acl, create.mode, ttl_ms});
    } else {
        wire::encode(out, create);
    }
}

std::optional<std::string_view> null_if_empty(std::string_view text, bool wanted = true) {
    return wanted && text.empty() ? std::nullopt : std::optional<std::string_view>(text);
}

/// During a rolling upgrade the client's own server checks the conditions, so a sync first brings it up to date.
void add_czxid_conditions(Request& request, const std::vector<wire::CzxidCondition>& conditions) {
    request.frame.append(wire::encoded(conditions)).append(wire::kCzxidMark);
    request.after_sync = true;
}

}  // namespace

wire::OpCode create_op(CreateMode mode, Millis ttl) {
    if (mode == CreateMode::kPersistentTtl || mode == CreateMode::kPersistentSequentialTtl) return OpCode::kCreateTtl;
    if (ttl != Millis(0)) return OpCode::kError;  // no other mode has a TTL
    return mode == CreateMode::kContainer ? OpCode::kCreateContainer : OpCode::kCreate2;
}

std::string RequestMaker::absolute(std::string_view path) const {
    std::string absolute = chroot_;
    if (chroot_.empty() || path != "/") absolute += path;
    return absolute;
}

std::string RequestMaker::absolute_new(Request& request, std::string_view path, CreateMode mode) const {
    if (!sequential(mode)) {
        check_path(request, path);
        return absolute(path);
    }
    check_path(request, std::string(path) + '0');
    return chroot_ + std::string(path);
}

const AclList& RequestMaker::acl_of_new(Request& request, const AclList* named) const {
    const auto& acl = named ? *named : default_acl_ ? *default_acl_ : parent_acl();
    request.inherits = request.inherits || wire::asks_for_parent_acl(acl);
    return acl;
}

Request RequestMaker::path_request(OpCode op, std::string_view path, const CallOptions& options) const {
    Request request{.op = op, .repeatable = true, .timeout = options.timeout};
    check_path(request, path);
    request.path = absolute(path);
    request.frame = frame_of(0, op, wire::PathRequest{request.path});
    return request;
}

Request RequestMaker::read(OpCode op, std::string_view path, const ReadOptions& options, WatchKind kind) const {
    Request request{.op = op, .repeatable = true, .after_sync = options.linearizable, .timeout = options.timeout};
    check_path(request, path);
    request.path = absolute(path);
    request.frame = frame_of(0, op, wire::ReadRequest{request.path, options.watch != nullptr});
    if (options.watch) {
        if (!options.watch->open()) request.error = Errc::kWatchClosed;
        request.watch = options.watch->queue_;
        request.watch_kind = kind;
    }
    return request;
}

Request RequestMaker::create(std::string_view path, std::string_view data, const CreateOptions& options) const {
    Request request{.op = create_op(options.mode, options.ttl), .timeout = options.timeout};
    request.path = absolute_new(request, path, options.mode);
    if (request.op == OpCode::kError) request.error = Errc::kBadArguments;
    wire::Encoder out(request.frame);
    wire::encode(out, wire::RequestHeader{0, request.op});
    encode_create(
        out, request.op,
        {request.path, null_if_empty(data, options.null_data), acl_of_new(request, options.acl), options.mode},
        options.ttl.count());
    return request;
}

Request RequestMaker::set(std::string_view path, std::string_view data, const VersionOptions& options) const {
    Request request{.op = OpCode::kSetData, .timeout = options.timeout};
    check_path(request, path);
    request.path = absolute(path);
    request.frame = frame_of(
        0, request.op, wire::SetDataRequest{request.path, null_if_empty(data, options.null_data), options.version});
    if (options.czxid) add_czxid_conditions(request, {{0, *options.czxid}});
    return request;
}

Request RequestMaker::remove(std::string_view path, const VersionOptions& options) const {
    Request request{.op = OpCode::kDelete, .timeout = options.timeout};
    check_path(request, path);
    request.path = absolute(path);
    request.frame = frame_of(0, request.op, wire::VersionedRequest{request.path, options.version});
    if (options.czxid) add_czxid_conditions(request, {{0, *options.czxid}});
    return request;
}

Request RequestMaker::set_acl(std::string_view path, const AclList& acl, const VersionOptions& options) const {
    Request request{.op = OpCode::kSetAcl, .timeout = options.timeout};
    check_path(request, path);
    request.path = absolute(path);
    request.frame = frame_of(0, request.op, wire::SetAclRequest{request.path, acl, options.version});
    if (options.czxid) add_czxid_conditions(request, {{0, *options.czxid}});
    return request;
}

Request RequestMaker::multi(const Multi& multi, const CallOptions& options) const {
    Request request{.op = OpCode::kMulti, .timeout = options.timeout};
    wire::Encoder out(request.frame);
    wire::encode(out, wire::RequestHeader{0, request.op});
    std::vector<wire::CzxidCondition> conditions;
    for (const auto& operation : multi.operations_) {
        const auto index = static_cast<std::int32_t>(request.operations.size());
        if (operation.czxid && operation.aversion)
            conditions.push_back({index, Zxid{static_cast<std::uint32_t>(*operation.aversion)}});
        if (operation.czxid) conditions.push_back({index, *operation.czxid});
        if (operation.op == OpCode::kError) request.error = Errc::kBadArguments;
        wire::encode(out, wire::MultiHeader{.op = operation.op});
        auto path = absolute_new(request, operation.path, operation.mode);
        switch (operation.op) {
            case OpCode::kSetData:
                wire::encode(out, wire::SetDataRequest{path, null_if_empty(operation.data, operation.null_data),
                                                       operation.version});
                break;
            case OpCode::kDelete:
            case OpCode::kCheck: wire::encode(out, wire::VersionedRequest{path, operation.version}); break;
            default:
                encode_create(out, operation.op,
                              {path, null_if_empty(operation.data, operation.null_data),
                               acl_of_new(request, operation.acl ? &*operation.acl : nullptr), operation.mode},
                              operation.ttl_ms);
        }
        request.operations.emplace_back(operation.op, std::move(path));
    }
    wire::encode(out, wire::kMultiEnd);
    if (!conditions.empty()) add_czxid_conditions(request, conditions);
    return request;
}

Request RequestMaker::multi_read(const MultiRead& reads, const CallOptions& options) const {
    Request request{.op = OpCode::kMultiRead, .repeatable = true, .timeout = options.timeout};
    wire::Encoder out(request.frame);
    wire::encode(out, wire::RequestHeader{0, request.op});
    for (const auto& operation : reads.operations_) {
        check_path(request, operation.path);
        wire::encode(out, wire::MultiHeader{.op = operation.op});
        wire::encode(out, wire::ReadRequest{absolute(operation.path), false});
    }
    wire::encode(out, wire::kMultiEnd);
    return request;
}

Request RequestMaker::get(std::string_view path, const ReadOptions& options) const {
    return read(OpCode::kGetData, path, options, WatchKind::kData);
}

Request RequestMaker::exists(std::string_view path, const ReadOptions& options) const {
    return read(OpCode::kExists, path, options, WatchKind::kExists);
}

Request RequestMaker::children(std::string_view path, const ReadOptions& options) const {
    return read(OpCode::kGetChildren2, path, options, WatchKind::kChildren);
}

Request RequestMaker::children_page(std::string_view path, std::optional<std::string_view> cursor,
                                    const CallOptions& options) const {
    auto request = children(path, {.timeout = options.timeout});
    request.repeatable = false;
    if (cursor) request.frame.append(wire::encoded(*cursor)).append(wire::kPageMark);
    return request;
}

Request RequestMaker::place(std::string_view path, std::string_view name, const ReadOptions& options) const {
    auto request = read(OpCode::kGetChildren2, path, options, WatchKind::kLock);
    request.frame = frame_of(0, request.op, wire::ReadRequest{request.path, false},
                             wire::PlaceRequest{name, options.watch != nullptr});
    request.frame.append(wire::kPlaceMark);
    if (!name.empty()) request.path.append(request.path == "/" ? "" : "/").append(name);
    return request;
}

Request RequestMaker::subtree(std::string_view root, const wire::SubtreeRequest& asked,
                              const ReadOptions& options) const {
    auto request = read(OpCode::kExists, root, options, WatchKind::kFeed);
    request.repeatable = asked.action == wire::SubtreeRequest::Action::kFollow;
    request.frame = frame_of(0, request.op, wire::ReadRequest{request.path, false}, asked);
    request.frame.append(wire::kSubtreeMark);
    return request;
}

Request RequestMaker::get_owner(std::string_view path, const CallOptions& options) const {
    const auto prefix = std::string(wire::kOwnerPrefix) + chroot_;
    return RequestMaker(prefix).get(path, {.timeout = options.timeout});
}

Request RequestMaker::get_acl(std::string_view path, const CallOptions& options) const {
    return path_request(OpCode::kGetAcl, path, options);
}

Request RequestMaker::count_descendants(std::string_view path, const CallOptions& options) const {
    return path_request(OpCode::kGetAllChildrenNumber, path, options);
}

Request RequestMaker::ephemerals(std::string_view path, const CallOptions& options) const {
    return path_request(OpCode::kGetEphemerals, path, options);
}

Request RequestMaker::sync(std::string_view path, const CallOptions& options) const {
    return path_request(OpCode::kSync, path, options);
}

Request RequestMaker::who_am_i(const CallOptions& options) const {
    return {
        .op = OpCode::kWhoAmI, .frame = frame_of(0, OpCode::kWhoAmI), .repeatable = true, .timeout = options.timeout};
}

Request RequestMaker::add_auth(std::string_view scheme, std::string_view auth, const CallOptions& options) const {
    return {.op = OpCode::kAuth,
            .frame = frame_of(0, OpCode::kAuth, wire::AuthRequest{0, scheme, auth}),
            .timeout = options.timeout};
}

Request RequestMaker::reconfig(const Reconfig& change, const CallOptions& options) const {
    return {.op = OpCode::kReconfig,
            .frame = frame_of(0, OpCode::kReconfig,
                              wire::ReconfigRequest{null_if_empty(change.joining), null_if_empty(change.leaving),
                                                    null_if_empty(change.members), change.version}),
            .timeout = options.timeout};
}

Request RequestMaker::add_watch(const Watch& watch, std::string_view path, bool recursive,
                                const CallOptions& options) const {
    Request request{.op = OpCode::kAddWatch, .repeatable = true, .timeout = options.timeout};
    check_path(request, path);
    if (!watch.open()) request.error = Errc::kWatchClosed;
    request.path = absolute(path);
    request.watch = watch.queue_;
    request.watch_kind = recursive ? WatchKind::kRecursive : WatchKind::kPersistent;
    const auto mode = recursive ? wire::AddWatchMode::kPersistentRecursive : wire::AddWatchMode::kPersistent;
    request.frame = frame_of(0, request.op, wire::AddWatchRequest{request.path, mode});
    return request;
}

Request RequestMaker::remove_watches(std::string_view path, WatcherType type, const CallOptions& options) const {
    Request request{.op = OpCode::kRemoveWatches, .timeout = options.timeout};
    check_path(request, path);
    request.path = absolute(path);
    request.frame = frame_of(0, request.op, wire::WatchesRequest{request.path, type});
    return request;
}

}  // namespace zabd::client
