// What the bodies of writes say about a node. Errors are thrown as BadRequest.
#pragma once

#include "admin/body.hpp"
#include "client/types.hpp"

#include <nlohmann/json.hpp>

#include <cstdint>
#include <optional>
#include <string>

namespace zabd::admin {

/// A server does not check the path of a delete, and would answer NoNode. `sequential`: a number will be appended.
[[nodiscard]] std::string checked_path(std::string path, bool sequential = false);

/// The members data, acl, mode, sequential and ttl_ms.
struct NewNode {
    std::string path;  // for a sequential node it may end in /: "/queue/"
    std::string data;
    std::optional<wire::AclList> acl;
    client::CreateMode mode = client::CreateMode::kPersistent;
    client::Millis ttl{0};

    /// The request must name a session if the node is ephemeral.
    [[nodiscard]] static NewNode read(Body& body, std::string path, const http::Request& request);
    /// Points into this object.
    [[nodiscard]] client::CreateOptions options() const;
};

/// The mode of missing ancestors, if the parameter parents is set.
[[nodiscard]] std::optional<client::CreateMode> parents_mode(Parameters& parameters);

/// The member version, which is required.
[[nodiscard]] std::int32_t expected_version(Body& body);

/// The body of a PUT: data, version and perhaps czxid, or the whole answer to a GET of the node, whose stat has both.
struct NewValue {
    std::string data;
    client::VersionOptions options;
    std::optional<nlohmann::json> acl;  // as the GET has shown it

    [[nodiscard]] static NewValue read(Body& body);
};

}  // namespace zabd::admin
