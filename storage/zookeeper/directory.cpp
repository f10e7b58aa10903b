#include "storage/zookeeper/directory.hpp"

#include "base/number.hpp"
#include "base/text.hpp"
#include "storage/disk/file.hpp"
#include "storage/zookeeper/content.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace zabd::storage {

namespace fs = std::filesystem;

namespace {

constexpr std::size_t kSmallFileBytesMax = 64;

/// The content of a small file without blanks at its end; nullopt if it does not exist. Longer files are cut off: they
/// are not valid anyway.
Result<std::optional<std::string>> read_small_file(const fs::path& path) {
    const bool there = ZABD_TRY(real_file_system().exists(path));
    if (!there) return std::nullopt;
    const auto file = ZABD_TRY(InputFile::open(path));
    std::array<char, kSmallFileBytesMax> content{};
    const auto read = ZABD_TRY(file->read(content));
    std::string text(content.data(), read);
    while (!text.empty() && (text.back() == '\n' || text.back() == '\r' || text.back() == ' ')) text.pop_back();
    return text;
}

Result<std::optional<Epoch>> read_epoch(const fs::path& path) {
    const auto text = ZABD_TRY(read_small_file(path));
    if (!text) return std::nullopt;
    const auto epoch = parse_number<Epoch>(*text);
    if (!epoch) return file_corruption(path, 0, "no valid epoch number");
    return epoch;
}

/// Sorted by zxid. Of several files with one zxid the uncompressed one is last.
Result<std::vector<ZookeeperFile>> list_kind(const fs::path& directory, std::string_view kind) {
    const auto names = ZABD_TRY(real_file_system().list(directory));
    std::vector<ZookeeperFile> files;
    for (const auto& name : names) {
        if (const auto zxid = zxid_of_name(kind, name)) files.push_back({directory / name, *zxid});
    }
    std::ranges::stable_sort(files, {}, &ZookeeperFile::zxid);
    return files;
}

}  // namespace

std::optional<Zxid> zxid_of_name(std::string_view kind, std::string_view name) {
    if (!name.starts_with(kind) || name.ends_with(".tmp")) return std::nullopt;
    name.remove_prefix(kind.size());
    if (!name.starts_with('.')) return std::nullopt;
    name.remove_prefix(1);
    const auto zxid = parse_number<std::uint64_t>(name.substr(0, name.find('.')), 16);
    return zxid ? std::optional(Zxid{*zxid}) : std::nullopt;
}

std::string name_of_file(std::string_view kind, Zxid zxid) { return std::string(kind) + "." + hex(zxid).substr(2); }

std::vector<ZookeeperFile> ZookeeperDirectory::logs_after(Zxid zxid) const {
    auto first = logs.end();
    while (first != logs.begin()) {
        --first;
        if (first->zxid.value <= zxid.value + 1) break;
    }
    return {first, logs.end()};
}

Result<ZookeeperDirectory> list_zookeeper_directory(const fs::path& root, const fs::path& log_root) {
    const auto files = root / kZookeeperVersion;
    const auto log_files = (log_root.empty() ? root : log_root) / kZookeeperVersion;
    for (const auto& directory : {files, log_files}) {
        const auto kind = ZABD_TRY(real_file_system().kind_of(directory));
        if (kind == EntryKind::kDirectory) continue;
        return failure(
            ErrorKind::kBadConfig,
            directory.string() + ": does not exist, so its parent is not a dataDir or dataLogDir of ZooKeeper");
    }
    ZookeeperDirectory found;
    auto snapshots = ZABD_TRY(list_kind(files, kSnapshotKind));
    found.snapshots.assign(snapshots.rbegin(), snapshots.rend());
    found.logs = ZABD_TRY(list_kind(log_files, kLogKind));
    found.accepted_epoch = ZABD_TRY(read_epoch(files / kAcceptedEpoch));
    found.current_epoch = ZABD_TRY(read_epoch(files / kCurrentEpoch));
    const auto unfinished = read_epoch(files / (std::string(kCurrentEpoch) + ".tmp"));
    if (!unfinished && unfinished.error().code != ErrorKind::kCorrupt) return std::unexpected(unfinished.error());
    if (unfinished) found.current_epoch_unfinished = *unfinished;  // an invalid one was being written at a stop
    found.server_number = ZABD_TRY(read_small_file(root / kServerNumber));
    return found;
}

}  // namespace zabd::storage
