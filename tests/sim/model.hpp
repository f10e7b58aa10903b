// A model of the service: a plain map of paths. Requests are applied to it in the order of their zxids, and it returns
// the right reply and events for each. Written from the protocol, not from the code under test, and slow where that is
// simpler.
//
// Bounds    An ACL has world:anyone with some permissions, and perhaps lets kFriendAddress read. No quotas; all paths
//           are valid.
#pragma once

#include "base/ids.hpp"
#include "wire/error_codes.hpp"
#include "wire/keeper.hpp"
#include "wire/opcodes.hpp"
#include "wire/requests.hpp"
#include "wire/stat.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::sim {

/// Only lookups come from there.
inline constexpr std::string_view kFriendAddress = "10.0.0.7";
inline constexpr std::int32_t kFriendReads = 1 << 8;  // among a node's permissions
[[nodiscard]] std::int32_t permissions_in(const wire::AclList& acl);

struct ModelEvent {
    wire::EventType type = wire::EventType::kNodeCreated;
    std::string path;
    bool readable = true;  // clients may read the node, so they get the event
    std::int32_t permissions = wire::kAllPermissions;
};

/// The result of a request.
struct Outcome {
    wire::ErrorCode error = wire::ErrorCode::kOk;
    std::string body;  // of the reply
    std::vector<ModelEvent> events;
};

class Model {
public:
    enum class Kind : std::uint8_t { kPersistent, kEphemeral, kContainer, kTtl };

    struct Node {
        std::optional<std::string> data;
        wire::Stat stat;  // data_length and num_children are filled in by stat_of()
        Kind kind = Kind::kPersistent;
        SessionId owner = SessionId::kNone;
        std::uint64_t number = 0;  // in order of creation
        std::int64_t ttl_ms = 0;
        std::int32_t creations = 0;
        std::int32_t permissions = wire::kAllPermissions;
        std::vector<std::string> children;  // in order of creation
    };

    /// The position of a transaction in the history.
    struct Place {
        Zxid zxid;
        std::int64_t time_ms = 0;
        SessionId session = SessionId::kNone;
    };

    Model();

    struct Counters {
        std::int32_t version = 0;
        std::int32_t aversion = 0;
        std::int32_t creations = 0;
    };
    /// As if the node had a long history.
    void set_counters(const std::string& path, const Counters& counters);

    // --- transactions, in the order of their zxids ---
    Outcome write(wire::OpCode op, std::string_view body, const Place& place);
    void open_session(SessionId session, std::int32_t timeout_ms);
    /// Deletes its ephemerals: in the order of their paths if the transaction lists them, else in that of their
    /// creation.
    Outcome close_session(const Place& place, bool listed = true);
    /// Deletes a container without children, or a TTL node without children whose time is over. Otherwise does nothing.
    Outcome reap(std::string_view path, const Place& place);

    // --- reads ---
    [[nodiscard]] Outcome read(wire::OpCode op, std::string_view body, SessionId session) const;
    [[nodiscard]] const Node* find(std::string_view path) const;
    [[nodiscard]] wire::Stat stat_of(const Node& node) const;
    [[nodiscard]] const std::map<std::string, Node, std::less<>>& nodes() const { return nodes_; }
    [[nodiscard]] const std::map<SessionId, std::int32_t>& sessions() const { return sessions_; }
    /// In order of creation.
    [[nodiscard]] std::vector<std::string> ephemerals_of(SessionId session) const;

private:
    struct Done {
        wire::ErrorCode error = wire::ErrorCode::kOk;
        wire::OpCode answered_as = wire::OpCode::kError;
        std::string body;
    };

    Done perform(wire::OpCode op, wire::Decoder& in, const Place& place);
    Outcome multi(std::string_view body, const Place& place);
    Done create(wire::OpCode op, const wire::CreateRequest& request, std::int64_t ttl_ms, const Place& place);
    Done remove(const wire::VersionedRequest& request, const Place& place);
    Done set_data(const wire::SetDataRequest& request, const Place& place);
    Done set_acl(const wire::SetAclRequest& request);
    Done check(const wire::VersionedRequest& request);
    Done check_not_exists(const wire::VersionedRequest& request) const;
    Done check_stat(const wire::CheckStatRequest& request);
    Done create_if_not_exists(const wire::CreateRequest& request, const Place& place);
    Done try_remove(const wire::VersionedRequest& request, const Place& place);
    Done remove_recursive(const wire::RemoveRecursiveRequest& request, const Place& place);
    [[nodiscard]] Outcome read_node(wire::OpCode op, wire::Decoder& in) const;
    [[nodiscard]] Outcome list(wire::OpCode op, const wire::ListWithContentsRequest& request, const Node& node) const;
    [[nodiscard]] Outcome multi_read(wire::Decoder& in) const;
    void remove_node(const std::string& path, const Place& place);

    Node& change(const std::string& path);
    void roll_back();
    void cause(wire::EventType type, const std::string& path, const Node& whose);

    std::map<std::string, Node, std::less<>> nodes_;
    std::map<SessionId, std::int32_t> sessions_;
    std::uint64_t created_ = 0;
    std::vector<ModelEvent> events_;                                   // of the current transaction
    std::vector<std::pair<std::string, std::optional<Node>>> before_;  // nodes as they were before it
};

inline std::string parent_of(std::string_view path) {
    const auto slash = path.rfind('/');
    return slash == 0 ? "/" : std::string(path.substr(0, slash));
}

}  // namespace zabd::sim
