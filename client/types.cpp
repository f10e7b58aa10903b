#include "client/types.hpp"

#include "client/process.hpp"
#include "wire/inherited_acl.hpp"

namespace zabd::client {

// These keep pointers, because g++ 14 warns that a reference would dangle.
const AclList& open_acl() {
    static const auto* const kAcl = &immortal<AclList>(AclList{{wire::kAllPermissions, {"world", "anyone"}}});
    return *kAcl;
}

const AclList& parent_acl() {
    static const auto* const kAcl = &immortal<AclList>(wire::parent_acl());
    return *kAcl;
}

const AclList& creator_acl() {
    static const auto* const kAcl = &immortal<AclList>(AclList{{wire::kAllPermissions, {"auth", ""}}});
    return *kAcl;
}

const AclList& read_acl() {
    static const auto* const kAcl = &immortal<AclList>(AclList{{wire::kRead, {"world", "anyone"}}});
    return *kAcl;
}

const char* name_of(State state) {
    switch (state) {
        case State::kConnecting: return "connecting";
        case State::kConnected: return "connected";
        case State::kConnectedReadOnly: return "connected read-only";
        case State::kSuspended: return "suspended";
        case State::kLost: return "lost";
        case State::kAuthFailed: return "auth failed";
        case State::kClosed: return "closed";
    }
    return "?";
}

const char* name_of(EventType type) {
    switch (type) {
        case EventType::kCreated: return "created";
        case EventType::kDeleted: return "deleted";
        case EventType::kDataChanged: return "changed";
        case EventType::kChildrenChanged: return "children changed";
        case EventType::kState: return "state";
        case EventType::kLagged: return "lagged";
    }
    return "?";
}

}  // namespace zabd::client
