#include "session/ids.hpp"

#include "base/assert.hpp"

#include <algorithm>
#include <cstdint>

namespace zabd::session {
namespace {

/// In a znode's owner field this value means a container, so no session may have it as id.
constexpr std::uint64_t kContainerMarker = std::uint64_t{1} << 63;

constexpr std::uint64_t kBelowServer = (std::uint64_t{1} << 56) - 1;

std::uint64_t first_of(ServerId server, WallTime start) {
    const auto ms = static_cast<std::uint64_t>(start);
    return (std::uint64_t{session_byte(server)} << 56) | ((ms << 24) >> 8);
}

/// The id, or the next one if no session may have it.
SessionId valid_id(std::uint64_t id) { return static_cast<SessionId>(id == 0 || id == kContainerMarker ? id + 1 : id); }

std::uint64_t after(SessionId session) {
    const auto id = static_cast<std::uint64_t>(session) + 1;
    ZABD_ASSERT(id != 0);
    return id;
}

std::uint64_t server_of(SessionId session) { return static_cast<std::uint64_t>(session) >> 56; }

}  // namespace

IdSource::IdSource(ServerId server, WallTime start) : next_(valid_id(first_of(server, start))) {}

void IdSource::skip(SessionId used) {
    if (server_of(used) != server_of(next_)) return;
    next_ = valid_id(std::max(static_cast<std::uint64_t>(next_), after(used)));
}

void IdSource::follow(Zxid last) {
    const auto id = (server_of(next_) << 56) | (last.value & kBelowServer);
    next_ = valid_id(std::max(static_cast<std::uint64_t>(next_), id + 1));
}

SessionId IdSource::next() {
    const auto given = next_;
    next_ = valid_id(after(given));
    return given;
}

}  // namespace zabd::session
