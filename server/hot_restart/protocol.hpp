// The protocol of a hot restart, in which a new process replaces a running server without disconnecting its clients.
//
//   new      connects to kPreloadSocket of the running server of the same data directory (Predecessor)
//   running  refuses; or denies a preload; or holds its checkpoint and grants one (PreloadLease). It keeps serving
//   new      reads checkpoint and log (storage/preload.hpp). Either side ends the preload by closing that connection
//   new      connects to kHandoverSocket, which is the request for the clients
//   running  refuses; or finishes its requests, closes its data (HotRestartSender), and sends its HTTP
//            ports (http_ports.hpp) and its clients
//   new      opens the data and joins its ensemble, but leaves the clients' sockets alone (HotRestartReceiver)
//   new      confirms when it serves, and only then uses the sockets. The old process exits
//
// Errors    Until the confirmation the old process keeps all sockets. If the new one ends, the old one reopens its data
//           and resumes. If the old one ends, the new one serves, with the clients if it has got them all.
// Time      Each process kills the other one when that takes too long, because it may hold the data directory. That
//           loses nothing which was acknowledged.
//
// - The old process may have to open what the new one has written, until the confirmation.
// - The old process closes its HTTP ports before the handover, so the new one can bind any port.
#pragma once

#include "config/config.hpp"

#include <algorithm>
#include <chrono>
#include <string_view>

namespace zabd::server::hot_restart {

inline constexpr std::string_view kHandoverSocket = "zabd-with-http";  // see local_socket.hpp
inline constexpr std::string_view kPreloadSocket = "zabd-preload";

// A message is one of these bytes, and what the comment names.
inline constexpr char kRefused = 'n';         // a text: why
inline constexpr char kHandover = 'h';        // a text and descriptors (handover.hpp)
inline constexpr char kHttpPorts = 'w';       // see http_ports.hpp
inline constexpr char kConfirmed = 'y';       // nothing
inline constexpr char kPreloadGranted = 'p';  // an empty text. kPreloadDenied or kRefused may follow
inline constexpr char kPreloadDenied = 'd';   // a text: why
/// From the new process, if the handover announces more listening sockets. The answer is their descriptors.
inline constexpr char kMoreSockets = 'l';

/// For each step of the running server: writing its checkpoint, answering its requests, closing its data.
[[nodiscard]] inline Millis step_timeout(const config::Config& config) {
    return std::min(config.hot_restart_timeout, Millis{10'000});
}
inline constexpr int kSteps = 3;

}  // namespace zabd::server::hot_restart
