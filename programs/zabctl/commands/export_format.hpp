// The lines that `export` writes, one for each node. ops/subtree/export_reader.hpp reads them.
//
//     {"path": "/child", "data": "text", "acl": ["world:anyone:r"]}
//
// Format    Paths are relative to the exported root, whose path is "". An open ACL is omitted. Null data are empty, with
//           "null": true. Containers and TTL nodes have "kind", and the latter "ttl_ms". A node has "sequence_counter"
//           if that is above its number of children. "source_stat" is written on request. It cannot be named "stat",
//           by which a reader recognises the format of HTTP. The first line has "end_line": true, and the last
//           is that of HTTP: {"end": true, "nodes": 2}, on request with "position". A tenant's node has "tenant".
#pragma once

#include "ops/subtree/tree.hpp"
#include "programs/zabctl/context.hpp"
#include "programs/zabctl/output.hpp"

namespace zabd::zabctl {

struct ExportFormat {
    bool with_stat = false;
    bool of_keeper = false;

    /// nullopt: the node is left out, because it is ephemeral or one of Keeper's own.
    [[nodiscard]] std::optional<Json> line(const ops::subtree::FoundNode& node, const std::string& relative) const;
};

/// Whether the server is ClickHouse Keeper.
boost::asio::awaitable<bool> is_keeper(Context& context);

}  // namespace zabd::zabctl
