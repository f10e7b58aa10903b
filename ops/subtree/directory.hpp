// Reads a directory of files as a subtree.
//
// Format    A file is a node with its bytes. A directory is a node whose data, if it states any, are in its file
//           kDataFileName. A volume of Kubernetes is read through its link "..data", so all files have one revision.
// Rules     A symbolic link is followed, but out of the directory or into .git only on request: whoever can commit a
//           link must not get a secret of this machine published.
// Bounds    The result takes at most 512 MiB.
// Errors    kBadConfig, which names the file: it cannot be read, is too large or no regular file, its name is no name
//           of a node, or it is a link that leads nowhere, in a circle or outside. Also if there is no file at all.
#pragma once

#include "base/result.hpp"
#include "ops/subtree/export_reader.hpp"

#include <filesystem>
#include <set>

namespace zabd::ops::subtree {

inline constexpr std::string_view kDataFileName = "zknode.data";

/// The names that count neither among the files nor among the nodes. What editors, git and desktops leave behind never
/// counts.
struct Exclusions {
    std::vector<std::string> patterns{};  // as in a shell. With a slash, one matches a whole path; otherwise a name
    bool with_hidden = false;             // other names that begin with a dot count

    /// `path` is relative, as that of an ExportedNode. Its ancestors are not looked at. Adds the patterns that match it
    /// to `matched`.
    [[nodiscard]] bool by_pattern(const std::string& path, std::set<std::string>& matched) const;
    [[nodiscard]] bool by_default(const std::string& path) const;
};

struct DirectoryOptions {
    Exclusions exclusions{};
    bool follows_links_outside = false;
    std::size_t file_bytes_max = SIZE_MAX;
};

struct DirectoryNodes {
    /// Parents first, and without ACLs. A directory without kDataFileName has `lacks_data`.
    std::vector<ExportedNode> nodes;
    std::vector<std::string> skipped;  // by default, other than those of git
    std::vector<std::string> vacant;   // directories without any entry, as a submodule or a volume that is missing
    std::set<std::string> matched_patterns;
};

[[nodiscard]] Result<DirectoryNodes> read_directory(const std::filesystem::path& directory,
                                                    const DirectoryOptions& options);

}  // namespace zabd::ops::subtree
