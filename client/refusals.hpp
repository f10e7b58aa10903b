// Finds out why a server keeps closing new connections. A server that is behind the client's last zxid does so without a
// word, as does one without a quorum. Its `srvr` tells them apart.
//
// Effects   none. Engine sends the four-letter word.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::client {

class Refusals {
public:
    /// The server has closed a connection before it granted a session. True: ask it now. That is once a second, and not
    /// in the first one, which suffices for most elections.
    [[nodiscard]] bool add(const std::string& server, Instant now);
    /// Some server has granted a session.
    void clear() { ask_at_.clear(); }

private:
    std::map<std::string, Instant> ask_at_;
};

/// The zxid in a reply to `srvr`, if that server has a quorum and is behind `seen`.
[[nodiscard]] std::optional<Zxid> zxid_if_behind(std::string_view srvr, Zxid seen);

}  // namespace zabd::client
