#include "storage/preload.hpp"

#include "storage/checkpoint/lmdb_loading.hpp"
#include "storage/data_dir.hpp"
#include "storage/generations.hpp"
#include "storage/hard_state.hpp"

#include <utility>

namespace zabd::storage {
namespace {

Result<CheckpointMeta> preload_checkpoint(const std::filesystem::path& directory, std::uint64_t identity,
                                          const PreloadVisitor& visitor) {
    constexpr std::size_t kBytesPerCheck = 1 << 20;
    const auto environment = ZABD_TRY(LmdbEnvironment::open_to_read(directory, 0));  // maps as much as the writer
    auto state = visitor.state;
    state.on_node = [&, bytes = std::size_t{0}](const NodeRecord& node, Bytes data) mutable {
        bytes += sizeof node + node.name.size() + data.size();
        auto visited = visitor.state.on_node(node, std::move(data));
        if (!visited || bytes < kBytesPerCheck) return visited;
        bytes = 0;
        return visitor.check_cancelled();
    };
    const auto meta = ZABD_TRY(load_checkpoint(*environment, identity, state));
    if (!meta) return failure(ErrorKind::kIo, directory.string() + ": there is no checkpoint yet");
    return *meta;
}

Result<LogPrefix> preload_log(LogTailer tailer, const PreloadVisitor& visitor) {
    // The newest segment is read twice: the first time may take long, and the writer continues meanwhile.
    for (int ends = 0; ends < 2;) {
        const auto more = tailer.read_segment(visitor.on_record);
        ZABD_TRY(visitor.check_cancelled());
        if (!more) return std::unexpected(more.error());
        if (!*more) ++ends;
    }
    return tailer.prefix();
}

}  // namespace

Result<Preload> preload(const DataPlace& place, const PreloadVisitor& visitor) {
    const auto first_identity = ZABD_TRY(identity_in_format(place.root));
    const auto found = ZABD_TRY(read_hard_state(real_file_system(), place.root / "zabd" / "hard-state"));
    const HardState& hard_state = found.newest.state;
    const auto generation = found.newest.state.generation;
    const auto identity = first_identity.value_or(0) + generation;

    const auto checkpoint = ZABD_TRY(
        preload_checkpoint(place.root / "zabd" / generation_name(kCheckpointDirectory, generation), identity, visitor));
    ZABD_TRY(visitor.on_state(summary_of(checkpoint), hard_state));

    const LogOptions options{.directory = place.log_root / "zabd" / generation_name(kLogDirectory, generation),
                             .identity = identity,
                             .files = &real_file_system()};
    auto log = ZABD_TRY(preload_log(LogTailer(options, checkpoint.zxid), visitor));
    return Preload{.hard_state = hard_state, .checkpoint = checkpoint, .log = std::move(log)};
}

}  // namespace zabd::storage
