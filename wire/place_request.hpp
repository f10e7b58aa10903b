// zabd's extension of getChildren2, by which a contender learns its place in a queue (contender_queue.hpp), and waits
// until no earlier node blocks it. Like the listing and the watch that it replaces, it needs READ on the queue's path, and
// for a wait also on Place::blocker.
//
// Format    After the request's own fields: a PlaceRequest, and kPlaceMark. The reply is a PlaceReply.
// Rules     If the reply says `waits`, the connection has a watch of the contender's path, which fires once with one of
//           the events below, after all other events of its transaction. It ends with the connection.
//
// ZooKeeper and zabd 0.6 ignore the extension, and list all names. So does a server that cannot keep the queue now.
#pragma once

#include "wire/contender_queue.hpp"
#include "wire/jute.hpp"
#include "wire/requests.hpp"

#include <cstdint>
#include <string_view>

namespace zabd::wire {

inline constexpr std::string_view kPlaceMark = "zabd-place";
inline constexpr std::int32_t kPlaceTag = -3;  // where a plain listing has its count

/// The contender's place is Place::State::kGranted, with the twin of the reply.
inline constexpr EventType kLockGranted{101};
/// The contender has to ask again.
inline constexpr EventType kPlaceChanged{102};

[[nodiscard]] constexpr bool is_lock_event(EventType type) { return type == kLockGranted || type == kPlaceChanged; }

struct PlaceRequest {
    std::string_view name;  // of a child; any other asks only for the holder
    bool waits = false;     // if it is blocked
    static void fields(auto& self, auto&& visit) { visit(self.name, self.waits); }
};

struct PlaceReply {
    std::int32_t tag = kPlaceTag;
    bool waits = false;
    Place place{};
    static void fields(auto& self, auto&& visit) { visit(self.tag, self.waits, self.place); }
};

/// Whether `body` begins like a PlaceReply that has set a watch.
[[nodiscard]] inline bool reply_waits(std::string_view body) {
    Decoder in(body);
    return in.get_int() == kPlaceTag && in.get_byte() != 0;
}

}  // namespace zabd::wire
