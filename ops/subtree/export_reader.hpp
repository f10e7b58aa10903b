// Reads an exported subtree: JSON lines, one node per line, parents before their children. There are two formats.
//
// Format    zabctl writes {"path":"/child","data":"text","acl":["world:anyone:r"]}. Paths are relative. A line whose
//           ACL is missing or empty names none. Exports up to 0.6.0 omit the open one.
//           The other one is what GET /api/v1/tree/PATH?recursive=true&data=true&acl=true and the admin UI produce.
//           Paths are absolute. Of an export of "/", /zookeeper is left out, as zabctl does.
//           Both end with {"end":true,"nodes":N}, which has "hidden_by_acls":true if nodes are missing. zabctl announces
//           that line by "end_line":true in its first one. Handwritten files and exports up to 0.6.0 have neither.
//           In both, the line of a tenant's node has "tenant":"NAME".
// Errors    The reader refuses a malformed line, a misspelt field, no node at all, and a node whose data or ACL the
//           export lacks or has only in part. Unless it is told otherwise, it also refuses an incomplete export: one that
//           is cut off, has a wrong count, or lacks hidden nodes.
//           Errors are kMalformed, and begin with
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
    bool lacks_acl = false;                   // so an existing node keeps its own, and `acl` is wire::parent_acl()
    std::optional<std::int64_t> counter{};    // the number of the source's next sequential child; below 2^31
    std::optional<wire::Stat> source_stat{};  // only zxids, times, version and aversion
    std::string tenant{};                     // that protects the original, if any

    [[nodiscard]] std::string_view bytes() const { return data ? std::string_view(*data) : ""; }
    /// Where the node goes if the exported root goes to `root`.
    [[nodiscard]] std::string path_below(std::string_view root) const;
};

enum class Incomplete : std::uint8_t { kRefuse, kAccept };
/// Ends each message that refuses an incomplete export.
inline constexpr const char* kIncompleteHint =
    " (to import what it has, add --incomplete, or incomplete=true over HTTP)";

/// A streaming reader that keeps no nodes. The export is acceptable only if finish() succeeds. Do not use it after an
/// error.
class ExportReader {
public:
    explicit ExportReader(Incomplete incomplete = Incomplete::kRefuse) : incomplete_(incomplete) {}

    /// nullopt: the line is blank, is the end line, or has a node that is left out.
    [[nodiscard]] Result<std::optional<ExportedNode>> read_line(std::string_view line);
    [[nodiscard]] Result<void> finish() const;
    /// Names the fields that had no effect in the lines so far.
    [[nodiscard]] std::optional<std::string> warning() const;

private:
    std::optional<ExportedNode> node_in(std::string_view text);
    void note_incomplete(const std::string& why) const;

    Incomplete incomplete_;
    std::size_t lines_ = 0;
    std::size_t nodes_ = 0;                 // also those that are left out
    std::optional<std::string> http_root_;  // set if the first node is in the format of HTTP
    std::set<std::string> ignored_;         // the first few
    bool has_end_line_ = false;             // according to the first line
    bool ended_ = false;
    bool cut_ = false;  // inside a line, which must be the last
};

/// All nodes of a complete export, in its order.
[[nodiscard]] Result<std::vector<ExportedNode>> read_export(std::string_view text);

}  // namespace zabd::ops::subtree
