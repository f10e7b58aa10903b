// Reads an exported subtree: JSON lines, one node per line, parents before their children. There are two formats.
//
// Format    zabctl writes {"path":"/child","data":"text","acl":["world:anyone:r"]}. Paths are relative. There is no end
//           line, so a cut is noticed only inside a line. An empty ACL is open, as in ClickHouse Keeper.
//           The other one is what GET /api/v1/tree/PATH?recursive=true&data=true&acl=true and the admin UI produce.
//           Paths are absolute, and the last line is {"end":true,"nodes":N}. Of an export of "/", /zookeeper is left
//           out, as zabctl does.
// Errors    The reader refuses a malformed line, a misspelt field, no node at all, a missing end line, a wrong count,
//           and a node whose data or ACL the export lacks or has only in part. Errors are kMalformed, and begin with
//           "line N: " if one line is at fault. Other unknown fields give only a warning.
// Effects   none.
#pragma once

#include "base/result.hpp"
#include "wire/acl.hpp"
#include "wire/stat.hpp"
#include "znode/owner.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::ops::subtree {

struct ExportedNode {
    std::string path;                 // below the exported root: "" for the root itself, otherwise a valid path
    std::optional<std::string> data;  // nullopt: null data
    wire::AclList acl;                // not empty
    /// An import leaves out kEphemeral: such nodes belong to their sessions.
    znode::Kind kind = znode::Kind::kPersistent;
    std::int64_t ttl_ms = 0;                  // above 0 for kTtl
    bool lacks_data = false;                  // its line has none, so an existing node keeps its data
    bool lacks_acl = false;                   // which stands for an open one
    std::optional<std::int64_t> counter{};    // the number of the source's next sequential child; below 2^31
    std::optional<wire::Stat> source_stat{};  // only zxids, times, version and aversion

    [[nodiscard]] std::string_view bytes() const { return data ? std::string_view(*data) : ""; }
    /// Where the node goes if the exported root goes to `root`.
    [[nodiscard]] std::string path_below(std::string_view root) const;
};

/// A streaming reader that keeps no nodes. The export is complete only if finish() succeeds. Do not use it after an
/// error.
class ExportReader {
public:
    /// nullopt: the line is blank, is the end line, or has a node that is left out.
    [[nodiscard]] Result<std::optional<ExportedNode>> read_line(std::string_view line);
    [[nodiscard]] Result<void> finish() const;
    /// Names the fields that had no effect in the lines so far.
    [[nodiscard]] std::optional<std::string> warning() const;

private:
    std::optional<ExportedNode> node_in(std::string_view text);

    std::size_t lines_ = 0;
    std::size_t nodes_ = 0;                 // also those that are left out
    std::optional<std::string> http_root_;  // set if the first node is in the format of HTTP
    std::set<std::string> ignored_;         // the first few
    bool ended_ = false;
};

/// All nodes of a complete export, in its order.
[[nodiscard]] Result<std::vector<ExportedNode>> read_export(std::string_view text);

}  // namespace zabd::ops::subtree
