// Arguments and results of operations. Paths are absolute ("/a/b"), below the chroot if there is one. Data are any
// bytes.
//
// Options are plain values that own nothing. Whatever they point to is read during the call, not later.
#pragma once

#include "base/ids.hpp"
#include "wire/acl.hpp"
#include "wire/connect.hpp"
#include "wire/requests.hpp"
#include "wire/stat.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::client {

using wire::Acl;
using wire::AclList;
using wire::CreateMode;
using wire::Id;
using wire::Stat;
using wire::WatcherType;

using Millis = std::chrono::milliseconds;

class Watch;

inline constexpr std::int32_t kAnyVersion = -1;

/// Everybody may do everything.
const AclList& open_acl();
/// For a new node: the entries of its parent's ACL. If one of them lets a caller create nodes but not use them fully,
/// the creator also gets all permissions. This is the default.
const AclList& parent_acl();
/// The creator (any of its identities from add_auth) may do everything, others nothing.
const AclList& creator_acl();
/// Everybody may read, and nothing else.
const AclList& read_acl();

/// Options of all operations.
struct CallOptions {
    Millis timeout{0};  // zero: Options::operation_timeout
};

struct ReadOptions {
    /// Armed for one event (ZooKeeper's one-shot watch) if the read succeeds, or if exists() finds no node.
    Watch* watch = nullptr;
    /// Sends a sync before the read, in the same packet, so that the result is not older than the call. See
    /// Client::sync().
    bool linearizable = false;
    Millis timeout{0};
};

struct CreateOptions {
    CreateMode mode = CreateMode::kPersistent;
    Millis ttl{0};                 // for kPersistentTtl and kPersistentSequentialTtl only: 1 to 2^40-1 ms
    const AclList* acl = nullptr;  // nullptr: Options::default_acl
    Millis timeout{0};
    bool null_data = false;  // if the data are empty, the node gets Java's null instead
};

struct VersionOptions {
    std::int32_t version = kAnyVersion;
    Millis timeout{0};
    bool null_data = false;  // for set(), as in CreateOptions
    /// kBadVersion also if the node has another czxid, because it was deleted and created again. Costs a sync. If the
    /// client's server is ZooKeeper, this may be ignored.
    std::optional<Zxid> czxid{};
};

/// A change of the ensemble's members: either `joining` and `leaving`, or the complete new list in `members`.
struct Reconfig {
    std::string joining{};  // "server.4=host:2888:3888:participant;2181", separated by commas
    std::string leaving{};  // "3,5"
    std::string members{};
    std::int64_t version = -1;  // the expected version (a zxid) of the current configuration; -1: any
};

struct NodeData {
    std::string data;  // empty if the node's data is null
    Stat stat;
};

struct NullableData {
    std::optional<std::string> data;
    Stat stat;
};

struct Children {
    std::vector<std::string> names;  // without the parent's path, in no particular order
    Stat stat;
};

struct Created {
    std::string path;  // with the number that the server appended to a sequential node
    Stat stat;
};

/// Two nodes that one transaction has created.
struct Twins {
    Created node;
    std::string twin;  // its path; empty: there is none
};

struct NodeAcl {
    AclList acl;
    Stat stat;
};

/// Id and password of a session, with which a client can resume it.
struct Session {
    SessionId id = SessionId::kNone;
    wire::Password password{};
};

enum class State : std::uint8_t {
    kConnecting,         // no session yet
    kConnected,          // to a server with a quorum
    kConnectedReadOnly,  // to a server without a quorum: reads only, possibly of old data
    kSuspended,          // the connection is lost; the session and its ephemeral nodes may or may not still exist
    kLost,               // the session and its ephemeral nodes are gone; kConnected follows if the session is renewed
    kAuthFailed,         // a server has refused the credentials, and each call says why; final
    kClosed,             // final
};
const char* name_of(State state);

enum class EventType : std::uint8_t {
    kCreated,
    kDeleted,
    kDataChanged,
    kChildrenChanged,
    kState,   // the connection changed to `state`. Persistent watches miss what happens from kSuspended to kConnected,
              // unless the server is zabd
    kLagged,  // the queue was full and events were dropped: read the watched nodes again
};
const char* name_of(EventType type);
/// For the recipes. Only the watch of Handle::place() gets these.
inline constexpr EventType kLockGranted{101};
inline constexpr EventType kPlaceChanged{102};
/// The same for Handle::subtree().
inline constexpr EventType kFeedBatch{103};
inline constexpr EventType kIdentityAdded{104};

struct Event {
    EventType type = EventType::kState;
    State state = State::kConnected;
    std::string path{};   // empty for kState and kLagged
    Zxid zxid{};          // of the transaction that caused the event; 0 if the server does not send it (zabd does)
    std::string batch{};  // of kFeedBatch
};

}  // namespace zabd::client
