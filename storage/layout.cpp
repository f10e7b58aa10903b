#include "storage/layout.hpp"

#include "base/number.hpp"

#include <algorithm>
#include <utility>

namespace zabd::storage {

namespace {

constexpr std::string_view kLogName = "log";
constexpr std::string_view kCheckpointName = "checkpoint";
constexpr std::string_view kStableName = "stable";
constexpr std::string_view kQuarantinePrefix = "quarantine-";
constexpr const char* kBeforeRestore = ".before-restore-";

Layout::Path home_in(const Layout::Path& root) { return root.lexically_normal() / "zabd"; }

/// "log" for generation 0, then "log.1".
std::string generation_name(std::string_view kind, Generation generation) {
    return std::string(kind) + (generation == 0 ? "" : "." + std::to_string(generation));
}

}  // namespace

Layout::Layout(const Path& root, const Path& log_root)
    : root_(root),
      log_root_(log_root.empty() ? root : log_root),
      home_(home_in(root_)),
      log_home_(home_in(log_root_)) {}

Layout Layout::of_homes(const Path& home, const Path& log_home) {
    Layout layout(home, log_home);
    layout.home_ = home;
    layout.log_home_ = log_home;
    return layout;
}

Layout Layout::log_side() const {
    auto side = *this;
    side.root_ = log_root_;
    side.home_ = log_home_;
    return side;
}

std::vector<Layout> Layout::sides() const { return is_split() ? std::vector{*this, log_side()} : std::vector{*this}; }

Layout::Path Layout::format() const { return home_ / "format"; }
Layout::Path Layout::lock() const { return home_ / "lock"; }
Layout::Path Layout::hard_state() const { return home_ / "hard-state"; }
Layout::Path Layout::members_beside(const Path& hard_state) { return hard_state.parent_path() / "members"; }
Layout::Path Layout::log(Generation generation) const { return log_home_ / generation_name(kLogName, generation); }
Layout::Path Layout::checkpoint(Generation generation) const {
    return home_ / generation_name(kCheckpointName, generation);
}
Layout::Path Layout::stable_checkpoint(Generation generation) const {
    return home_ / generation_name(kStableName, generation);
}
Layout::Path Layout::running_mark() const { return home_ / "running.log"; }
Layout::Path Layout::quarantine_mark(Generation generation) const {
    return home_ / generation_name("keep", generation);
}
Layout::Path Layout::migration_marker() const { return root_ / "zabd-adopted"; }
Layout::Path Layout::initialize_file() const { return root_ / "initialize"; }
Layout Layout::unfinished() const { return Layout(root_ / "unfinished", log_root_ / "unfinished"); }

Layout Layout::quarantine(std::uint64_t number) const {
    const auto name = std::string(kQuarantinePrefix) + std::to_string(number);
    return of_homes(home_ / name, log_home_ / name);
}

Layout::Path Layout::before_restore(const Path& entry, std::uint64_t number) {
    return entry.string() + kBeforeRestore + std::to_string(number);
}

bool Layout::is_before_restore(std::string_view name) { return name.contains(kBeforeRestore); }

Layout::Path Layout::file(SideFile file) const {
    switch (file) {
        case SideFile::kArchiveOutbox: return home_ / "archive-outbox";
        case SideFile::kArchivePosition: return home_ / "archive-position";
        case SideFile::kArchiveQueue: return home_ / "archive-queue";
        case SideFile::kFounder: return home_ / "founder";
        case SideFile::kLastBackup: return home_ / "last-backup";
        case SideFile::kLastBackupBegun: return home_ / "last-backup.begun";
        case SideFile::kMetricsHistory: return home_ / "figures";
        case SideFile::kOperatorToken: return home_ / "operator-token";
        case SideFile::kRestoreNote: return home_ / "restored";
        case SideFile::kSlowRequests: return home_ / "slow-requests";
        case SideFile::kStoreDownloads: return home_ / "store-downloads";
        case SideFile::kStoreOutbox: return home_ / "store-outbox";
        case SideFile::kStorePosition: return home_ / "store-position";
    }
    std::unreachable();
}

std::optional<Generation> Layout::generation_of(std::string_view name) {
    for (const auto kind : {kLogName, kCheckpointName, kStableName}) {
        const auto generation =
            leading_number<Generation>(name.substr(std::min(name.size(), kind.size() + 1))).value_or(0);
        if (generation_name(kind, generation) == name) return generation;
    }
    return std::nullopt;
}

std::optional<std::uint64_t> Layout::quarantine_of(std::string_view name) {
    if (!name.starts_with(kQuarantinePrefix)) return std::nullopt;
    return parse_number<std::uint64_t>(name.substr(kQuarantinePrefix.size()));
}

}  // namespace zabd::storage
