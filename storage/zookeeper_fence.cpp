#include "storage/zookeeper_fence.hpp"

#include "storage/disk/file.hpp"
#include "storage/zookeeper/directory.hpp"

#include <algorithm>
#include <string>
#include <string_view>

namespace zabd::storage {

namespace {

constexpr std::string_view kFenceNote =
    "zabd has taken over this directory. Do not remove this file: it keeps ZooKeeper from starting without the writes\n"
    "that zabd has accepted since. To go back to ZooKeeper, use zabd export or scripts/migrate to-zookeeper.\n";

std::filesystem::path fence_in(const std::filesystem::path& root) {
    return root / kZookeeperVersion / "log.+7fffffffffffffff";
}

Result<bool> was_used_by_zookeeper(const Layout& layout) {
    for (const auto& side : layout.sides()) {
        const auto names = ZABD_TRY(real_file_system().list_if_present(side.root()));
        if (std::ranges::any_of(names, [](const auto& name) { return name.starts_with(kZookeeperVersion); }))
            return true;
    }
    return real_file_system().exists(layout.migration_marker());
}

/// ZooKeeper skips or deletes an empty log, so the file appears with its content. Until then it has a name that
/// ZooKeeper ignores.
Result<void> write_fence(const std::filesystem::path& fence) {
    auto& files = real_file_system();
    const auto unfinished = fence.parent_path() / "zabd-fence.tmp";
    ZABD_TRY(files.make_directories(fence.parent_path()));
    const auto file = ZABD_TRY(files.create(unfinished));
    ZABD_TRY(file->write_at(0, kFenceNote));
    ZABD_TRY(file->sync_all());
    ZABD_TRY(files.rename(unfinished, fence));
    return files.sync_directory(fence.parent_path());
}

}  // namespace

Result<void> fence_zookeeper(const std::filesystem::path& root) {
    const bool fenced = ZABD_TRY(real_file_system().exists(fence_in(root)));
    auto written = fenced ? Result<void>() : write_fence(fence_in(root));
    if (!written && written.error().code != ErrorKind::kNoSpace)
        written.error().where +=
            ". zabd needs a file there that keeps ZooKeeper from starting without the later writes. Let zabd's user "
            "write to version-2, or move that directory away";
    return written;
}

Result<void> fence_former_zookeeper(const Layout& layout) {
    const bool used = ZABD_TRY(was_used_by_zookeeper(layout));
    if (!used) return {};
    for (const auto& side : layout.sides()) {
        const bool mounted = ZABD_TRY(real_file_system().exists(side.root()));
        if (mounted) ZABD_TRY(fence_zookeeper(side.root()));
    }
    return {};
}

Result<void> unfence_zookeeper(const std::filesystem::path& root) {
    const bool fenced = ZABD_TRY(real_file_system().exists(fence_in(root)));
    return fenced ? real_file_system().remove(fence_in(root)) : Result<void>();
}

}  // namespace zabd::storage
