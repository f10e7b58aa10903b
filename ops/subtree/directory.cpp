#include "ops/subtree/directory.hpp"

#include "base/system/text_file.hpp"
#include "base/text.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>
#include <fnmatch.h>

#include <algorithm>

namespace zabd::ops::subtree {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kDirectoryBytesMax = 512 << 20;
// clang-format off
constexpr std::string_view kDroppings[] = {
    ".git", ".gitignore", ".gitattributes", ".gitkeep", ".gitmodules", ".hg", ".svn",
    "*~", "#*#", ".#*", "*.swp", ".*.swo", "*.bak", "*.orig", "*.rej",
    "..*", "lost+found", ".DS_Store", "._*", "__MACOSX", "Thumbs.db", "desktop.ini", "*:Zone.Identifier"};
// clang-format on

/// For patterns with at most one star. fnmatch() would take longer than reading the file.
bool is_dropping(std::string_view name) {
    return std::ranges::any_of(kDroppings, [name](std::string_view pattern) {
        const auto star = pattern.find('*');
        if (star == std::string_view::npos) return name == pattern;
        return name.starts_with(pattern.substr(0, star)) && name.substr(star).ends_with(pattern.substr(star + 1));
    });
}

/// Where the files are now. Kubernetes and git-sync publish a revision by replacing a link.
fs::path current_revision(const fs::path& directory, std::error_code& error) {
    const auto volume = directory / "..data";
    return fs::canonical(fs::is_symlink(volume, error) && fs::is_directory(volume, error) ? volume : directory, error);
}

class DirectoryReader {
public:
    DirectoryReader(const fs::path& directory, const DirectoryOptions& options)
        : directory_(directory), options_(options) {}

    Result<DirectoryNodes> run() {
        std::error_code error;
        top_ = fs::canonical(directory_, error);
        if (error) return refused("", "cannot be read: " + error.message());
        if (!fs::is_directory(top_, error)) return refused("", "is not a directory");
        if (top_ == top_.root_path()) return refused("", "is the root of the file system");
        const auto revision = current_revision(directory_, error);
        ZABD_TRY(add(revision, ""));
        if (current_revision(directory_, error) != revision) return refused("", "was replaced meanwhile: try again");
        if (found_.nodes.size() == 1 && found_.nodes.front().lacks_data)
            return refused("", "has no files, or only hidden and excluded ones");
        return std::move(found_);
    }

private:
    /// `path` is that of the node.
    Result<void> add(fs::path file, const std::string& path) {
        std::error_code error;
        if (fs::is_symlink(file, error)) file = ZABD_TRY(link_target(file, path));
        const auto type = fs::status(file, error).type();
        if (error) return refused(path, "cannot be read: " + error.message());
        const bool is_parents_data = znode::base_name("/" + path) == kDataFileName;
        if (type == fs::file_type::directory && !is_parents_data) return add_directory(file, path);
        if (type != fs::file_type::regular) return refused(path, "is not a regular file");
        if (const auto bytes = fs::file_size(file, error); !error && bytes > options_.file_bytes_max)
            return refused(path, fmt::format("has {} bytes, but a request may have only {}. If the server allows more, "
                                             "set its jute.maxbuffer in zabctl.conf too",
                                             bytes, options_.file_bytes_max));
        auto data = read_bytes(file);
        if (!data) return refused(path, data.error().where);
        auto& node = is_parents_data ? found_.nodes[open_.back().second] : found_.nodes.emplace_back(path);
        node.data = *std::move(data);
        node.lacks_data = false;
        return count(node);
    }

    Result<void> add_directory(const fs::path& directory, const std::string& path) {
        if (std::ranges::count(open_, directory, &Open::first) != 0)
            return refused(path, "is a link to a directory that contains it");
        std::error_code error;
        std::vector<std::string> names;
        for (fs::directory_iterator entry(directory, error), end; !error && entry != end; entry.increment(error))
            names.push_back(entry->path().filename());
        if (error) return refused(path, "cannot be read: " + error.message());
        std::ranges::sort(names);
        if (names.empty()) found_.vacant.push_back(path);
        open_.emplace_back(directory, found_.nodes.size());
        found_.nodes.push_back({.path = path, .data = "", .acl = {}, .lacks_data = true});
        ZABD_TRY(count(found_.nodes.back()));
        for (const auto& name : names) {
            const auto child = fmt::format("{}/{}", path, name);
            if (options_.exclusions.by_pattern(child, found_.matched_patterns)) continue;
            if (options_.exclusions.by_default(child)) {
                if (!name.starts_with(".git")) found_.skipped.push_back(child);
                continue;
            }
            if (!znode::valid_path(child))
                return refused(child,
                               "has a name that no node can have, as with a control character or an emoji: "
                               "rename it, or add --exclude");
            ZABD_TRY(add(directory / name, child));
        }
        open_.pop_back();
        return {};
    }

    [[nodiscard]] Result<fs::path> link_target(const fs::path& link, const std::string& path) const {
        std::error_code error;
        auto target = fs::canonical(link, error);
        if (error) return refused(path, "is a link that leads nowhere: " + error.message());
        const auto way = target.lexically_relative(top_);
        const auto leaves = [](const fs::path& name) { return name == ".." || name == ".git"; };
        if (options_.follows_links_outside || std::none_of(way.begin(), way.end(), leaves)) return target;
        return refused(path, fmt::format("is a link to {}, which is not among the directory's files: if you trust it, "
                                         "add --follow-links",
                                         printable(target.native())));
    }

    Result<void> count(const ExportedNode& node) {
        bytes_ += sizeof node + node.path.size() + node.bytes().size();
        if (bytes_ <= kDirectoryBytesMax) return {};
        return refused("", fmt::format("has more than {} MiB", kDirectoryBytesMax >> 20));
    }

    [[nodiscard]] std::unexpected<Error> refused(const std::string& path, const std::string& why) const {
        const auto file = path.empty() ? directory_ : directory_ / path.substr(1);
        return failure(ErrorKind::kBadConfig, fmt::format("'{}' {}", printable(file.native()), why));
    }

    using Open = std::pair<fs::path, std::size_t>;  // a directory that is being read, and the index of its node

    const fs::path& directory_;
    const DirectoryOptions& options_;
    fs::path top_;  // without links
    std::vector<Open> open_;
    std::size_t bytes_ = 0;
    DirectoryNodes found_;
};

}  // namespace

bool Exclusions::by_pattern(const std::string& path, std::set<std::string>& matched) const {
    const auto* name = path.c_str() + path.rfind('/') + 1;
    bool any = false;
    for (const auto& given : patterns) {
        const auto pattern = std::string_view(given).substr(given.starts_with("./") ? 1 : 0);
        const std::string bare(trimmed(pattern, "/"));
        const bool anchored = pattern.starts_with('/') || bare.contains('/');
        if (::fnmatch(bare.c_str(), anchored ? path.c_str() + 1 : name, FNM_PATHNAME) != 0) continue;
        matched.insert(given);
        any = true;
    }
    return any;
}

bool Exclusions::by_default(const std::string& path) const {
    const auto name = znode::base_name(path);
    return (!with_hidden && name.starts_with('.')) || is_dropping(name);
}

Result<DirectoryNodes> read_directory(const fs::path& directory, const DirectoryOptions& options) {
    return DirectoryReader(directory, options).run();
}

}  // namespace zabd::ops::subtree
