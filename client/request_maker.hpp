// Encodes a call's arguments into the bytes of a request. It reads all views and pointers during the call.
//
// Errors    Invalid arguments (a relative path, a ttl for a mode without one) set Request::error.
#pragma once

#include "base/ids.hpp"
#include "client/multi.hpp"
#include "client/types.hpp"
#include "wire/feed.hpp"
#include "wire/requests.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

namespace zabd::client {

class EventSink;

/// Kind of a watch, as the server distinguishes them.
enum class WatchKind : std::uint8_t { kData, kExists, kChildren, kPersistent, kRecursive, kLock, kFeed };

struct Request {
    wire::OpCode op{};
    std::string frame{};  // header (with xid 0) and body, without the length in front
    std::error_code error{};
    bool repeatable = false;  // safe to retry after a connection loss
    bool after_sync = false;  // send a sync of `path` first; if the sync fails, a read fails with its error
    bool inherits = false;    // it creates a node with parent_acl()
    Millis timeout{0};        // 0: the client's default
    std::string path{};       // includes the chroot; empty for operations without a path, or with several
    std::vector<std::pair<wire::OpCode, std::string>> operations{};  // of a multi, for the text of an error
    WatchKind watch_kind{};
    std::weak_ptr<EventSink> watch{};  // registered for events when the reply arrives
};

/// Encodes a request, without the length prefix.
/// Header and body. With `xid` 0, Protocol fills in the xid when the request is queued.
template <class... Records>
[[nodiscard]] std::string frame_of(Xid xid, wire::OpCode op, const Records&... body) {
    std::string frame;
    wire::Encoder out(frame);
    wire::encode(out, wire::RequestHeader{xid, op});
    (wire::encode(out, body), ...);
    return frame;
}

/// The opcode that creates a node of this mode; kError if `ttl` is set and the mode has no TTL.
wire::OpCode create_op(CreateMode mode, Millis ttl);

class RequestMaker {
public:
    /// `default_acl`: null means parent_acl().
    explicit RequestMaker(std::string chroot, std::shared_ptr<const AclList> default_acl = nullptr)
        : chroot_(std::move(chroot)), default_acl_(std::move(default_acl)) {}

    [[nodiscard]] Request create(std::string_view path, std::string_view data, const CreateOptions& options) const;
    [[nodiscard]] Request set(std::string_view path, std::string_view data, const VersionOptions& options) const;
    [[nodiscard]] Request remove(std::string_view path, const VersionOptions& options) const;
    [[nodiscard]] Request set_acl(std::string_view path, const AclList& acl, const VersionOptions& options) const;
    [[nodiscard]] Request multi(const Multi& multi, const CallOptions& options) const;
    [[nodiscard]] Request get(std::string_view path, const ReadOptions& options) const;
    [[nodiscard]] Request exists(std::string_view path, const ReadOptions& options) const;
    [[nodiscard]] Request children(std::string_view path, const ReadOptions& options) const;
    [[nodiscard]] Request children_page(std::string_view path, std::optional<std::string_view> cursor,
                                        const CallOptions& options) const;
    [[nodiscard]] Request place(std::string_view path, std::string_view name, const ReadOptions& options) const;
    [[nodiscard]] Request subtree(std::string_view root, const wire::SubtreeRequest& asked,
                                  const ReadOptions& options) const;
    [[nodiscard]] Request get_owner(std::string_view path, const CallOptions& options) const;
    [[nodiscard]] Request get_acl(std::string_view path, const CallOptions& options) const;
    [[nodiscard]] Request multi_read(const MultiRead& reads, const CallOptions& options) const;
    [[nodiscard]] Request count_descendants(std::string_view path, const CallOptions& options) const;
    [[nodiscard]] Request ephemerals(std::string_view path, const CallOptions& options) const;
    [[nodiscard]] Request who_am_i(const CallOptions& options) const;
    [[nodiscard]] Request sync(std::string_view path, const CallOptions& options) const;
    [[nodiscard]] Request add_auth(std::string_view scheme, std::string_view auth, const CallOptions& options) const;
    [[nodiscard]] Request reconfig(const Reconfig& change, const CallOptions& options) const;
    [[nodiscard]] Request add_watch(const Watch& watch, std::string_view path, bool recursive,
                                    const CallOptions& options) const;
    [[nodiscard]] Request remove_watches(std::string_view path, WatcherType type, const CallOptions& options) const;

private:
    [[nodiscard]] std::string absolute(std::string_view path) const;  // the path with the chroot in front
    /// As absolute(), for a node to be created. A sequential node may have no name but its number ("/queue/").
    [[nodiscard]] std::string absolute_new(Request& request, std::string_view path, wire::CreateMode mode) const;
    [[nodiscard]] Request read(wire::OpCode op, std::string_view path, const ReadOptions& options,
                               WatchKind kind) const;
    [[nodiscard]] Request path_request(wire::OpCode op, std::string_view path, const CallOptions& options) const;
    /// The ACL of a node that `request` creates. `named` may be null.
    [[nodiscard]] const AclList& acl_of_new(Request& request, const AclList* named) const;

    std::string chroot_;
    std::shared_ptr<const AclList> default_acl_;
};

}  // namespace zabd::client
