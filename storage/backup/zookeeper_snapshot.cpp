#include "storage/backup/zookeeper_snapshot.hpp"

#include "storage/backup/file_stream.hpp"
#include "storage/zookeeper/snapshot_file.hpp"

#include <algorithm>

namespace zabd::backup {

Result<Zxid> write_zookeeper_snapshot(Source& source, const std::filesystem::path& path) {
    ZABD_TRY(source.present());
    const auto checkpoint = ZABD_TRY(source.checkpoint());
    const auto file = ZABD_TRY(storage::ZookeeperSnapshotWriter::create(path));
    const auto next = [&](std::string& bytes) -> Result<bool> {
        ZABD_TRY(source.pace(FileStream::kPieceBytes));
        return checkpoint->next(bytes, FileStream::kPieceBytes);
    };
    ZABD_TRY(file->add_stream(next));
    ZABD_TRY(file->finish({}, checkpoint->zxid()));
    return checkpoint->zxid();
}

Result<std::unique_ptr<core::ImportedState>> load_zookeeper_snapshot(const std::filesystem::path& path,
                                                                     std::uint64_t bytes_max) {
    auto state = std::make_unique<core::ImportedState>();
    Zxid highest, stated;
    const auto visit = [&](wire::SnapshotElement&& element) -> Result<void> {
        if (const auto* node = std::get_if<wire::SnapshotNode>(&element)) {
            for (const auto zxid : {node->mzxid, node->pzxid})
                if (zxid != kZxidUnknown) highest = std::max(highest, zxid);
        }
        if (state && state->memory_bytes_loaded() > bytes_max) state.reset();
        if (!state || state->add(std::move(element))) return {};
        return failure(ErrorKind::kCorrupt, "a session, ACL list or node contradicts earlier ones");
    };
    ZABD_TRY(storage::read_zookeeper_snapshot(path, visit, &stated));
    if (state && !state->load(std::max(highest, stated)))
        return failure(ErrorKind::kCorrupt, "the snapshot has no root node");
    return state;
}

}  // namespace zabd::backup
