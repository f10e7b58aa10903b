// The version of zabd, and the version of ZooKeeper that it is compatible with.
#pragma once

#include <string>
#include <string_view>

namespace zabd::server {

/// zabd has the semantics and formats of this release. Clients and monitoring tools derive features from the number.
inline constexpr std::string_view kZooKeeperVersion = "3.9.5";

/// "0.1.0"
[[nodiscard]] std::string_view zabd_version();
/// "0.1.0 (commit 0123456789ab, built on 2026-11-22 08:40 UTC)"
[[nodiscard]] std::string zabd_version_text();
/// "3.9.5-zabd-0.1.0-0123456789ab, built on 2026-11-22 08:40 UTC": the form that parsers of ZooKeeper's version expect.
[[nodiscard]] std::string zookeeper_version_text();

}  // namespace zabd::server
