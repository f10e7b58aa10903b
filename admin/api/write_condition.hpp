// If-Match and If-None-Match on a write of one node, as a condition that the leader checks atomically with the write.
#pragma once

#include "admin/services.hpp"
#include "client/types.hpp"

#include <cstdint>
#include <optional>

namespace zabd::admin {

struct WriteCondition {
    bool absent = false;                              // the node must not exist
    std::optional<client::VersionOptions> present{};  // it must exist, like this

    /// For a write that needs the node: adds the condition to the request's own version and czxid. Throws if they
    /// contradict each other.
    [[nodiscard]] client::VersionOptions with(client::VersionOptions given) const;
};

using ConditionalWrite = boost::asio::awaitable<http::Response> (*)(Services&, Call, WriteCondition);
/// A handler that calls `write`, and answers 412 if the condition has failed. `version`: the one that the write checks.
[[nodiscard]] Handler conditional(Services& services, ConditionalWrite write,
                                  std::int32_t wire::Stat::* version = &wire::Stat::version);

}  // namespace zabd::admin
