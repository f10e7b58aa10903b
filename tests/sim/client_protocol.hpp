// The client's half of the protocol, as all simulated clients need it: frames, and the watches that a client has set
// and sets again when it reconnects.
#pragma once

#include "tests/sim/workload.hpp"
#include "wire/connect.hpp"
#include "wire/requests.hpp"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace zabd::sim {

inline constexpr Xid kXidLogin = -33;      // only the requests that wait behind it are judged
inline constexpr Xid kXidSetWatches = -8;  // the same as in ZooKeeper's clients

/// The content with its length prefix.
[[nodiscard]] std::string framed(std::string_view content);

/// The connect request. `session`: kNone for a new session; the password is ignored then.
[[nodiscard]] std::string connect_frame(SessionId session, const wire::Password& password, Zxid zxid_seen,
                                        std::int32_t timeout_ms);

/// A frame from the server after its connect reply: a watch event, or the reply to a request. Borrows from the frame.
struct Heard {
    wire::ReplyHeader header;
    std::string_view body;
    std::optional<wire::WatcherEvent> event;
};
[[nodiscard]] Heard decode_heard(std::string_view frame);

class ClientWatches {
public:
    /// Adds the watch that the request has set, if its reply says so.
    void learn(const ClientRequest& asked, wire::ErrorCode error);
    /// Removes the watches that this event has used up.
    void spend(const wire::WatcherEvent& event);
    void clear() { watches_.clear(); }

    [[nodiscard]] std::size_t size() const { return watches_.size(); }
    /// The request that sets all of them again.
    [[nodiscard]] wire::SetWatches2Request request(Zxid zxid_seen) const;

private:
    enum class Kind : std::uint8_t { kData, kExist, kChild, kPersistent, kRecursive };

    std::set<std::pair<std::string, Kind>> watches_;
};

}  // namespace zabd::sim
