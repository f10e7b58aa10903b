#include "admin/api/node_bodies.hpp"

#include "admin/caller_sessions.hpp"
#include "znode/owner.hpp"
#include "znode/path.hpp"

#include <utility>

namespace zabd::admin {
namespace {

client::CreateMode create_mode_of(const std::string& name, bool sequential) {
    using enum client::CreateMode;
    if (name == "persistent") return sequential ? kPersistentSequential : kPersistent;
    if (name == "ephemeral") return sequential ? kEphemeralSequential : kEphemeral;
    if (name == "ttl") return sequential ? kPersistentSequentialTtl : kPersistentTtl;
    if (name != "container") throw BadRequest{"mode must be persistent, ephemeral, container or ttl"};
    if (sequential) throw BadRequest{"a container node cannot be sequential"};
    return kContainer;
}

}  // namespace

std::string checked_path(std::string path, bool sequential) {
    if (!znode::valid_path(sequential ? path + "0" : path)) throw BadRequest{path + ": not a valid path"};
    return path;
}

NewNode NewNode::read(Body& body, std::string path, const http::Request& request) {
    NewNode node;
    node.data = body.data("data").value_or("");
    node.acl = body.acl("acl");
    const auto mode = body.text("mode").value_or("persistent");
    const bool sequential = body.flag("sequential").value_or(false);
    node.mode = create_mode_of(mode, sequential);
    node.path = checked_path(std::move(path), sequential);
    const auto ttl_ms = body.number("ttl_ms", 1, znode::kTtlMsMax);
    if (ttl_ms.has_value() != (mode == "ttl"))
        throw BadRequest{"ttl_ms is required for mode ttl and not allowed for others"};
    node.ttl = client::Millis(ttl_ms.value_or(0));
    if (mode == "ephemeral") require_session(request);
    return node;
}

client::CreateOptions NewNode::options() const { return {.mode = mode, .ttl = ttl, .acl = acl ? &*acl : nullptr}; }

std::optional<client::CreateMode> parents_mode(Parameters& parameters) {
    return parameters.flag("parents") ? std::optional(client::CreateMode::kPersistent) : std::nullopt;
}

std::int32_t expected_version(Body& body) {
    const auto version = body.number("version", client::kAnyVersion, INT32_MAX);
    if (!version) throw BadRequest{"version is missing; use -1 for any version"};
    return static_cast<std::int32_t>(*version);
}

NewValue NewValue::read(Body& body) {
    NewValue value;
    auto stat = body.object("stat");
    if (stat) {
        for (const auto* shown : {"path", "name", "kind", "ttl_ms", "session", "readable", "children"})
            body.find(shown);
        if (const auto* acl = body.find("acl")) value.acl = *acl;
        const auto* data = body.find("data");
        value.options.null_data = data != nullptr && data->is_null();
    }
    auto data = value.options.null_data ? std::optional(std::string()) : body.data("data");
    auto& expected = stat && !body.find("version") ? *stat : body;
    value.options.version = expected_version(expected);
    value.options.czxid = (body.find("czxid") ? body : expected).zxid("czxid");
    body.finish();
    if (!data) throw BadRequest{"data is missing"};
    value.data = std::move(*data);
    return value;
}

}  // namespace zabd::admin
