#include "storage/preload.hpp"

#include "storage/checkpoint/lmdb_loading.hpp"
#include "storage/format_file.hpp"
#include "storage/generations.hpp"
#include "storage/hard_state.hpp"

#include <utility>

namespace zabd::storage {
namespace {

Result<CheckpointMeta> preload_checkpoint(const CheckpointOptions& options, const PreloadVisitor& visitor) {
    constexpr std::size_t kBytesPerCheck = 1 << 20;
    const auto environment = ZABD_TRY(LmdbEnvironment::open_to_read(options.directory, 0));  // 0: as the writer
    auto state = visitor.state;
    state.on_node = [&, bytes = std::size_t{0}](const NodeRecord& node, Bytes data) mutable {
        bytes += sizeof node + node.name.size() + data.size();
        auto visited = visitor.state.on_node(node, std::move(data));
        if (!visited || bytes < kBytesPerCheck) return visited;
        bytes = 0;
        return visitor.check_cancelled();
    };
    const auto meta = ZABD_TRY(load_checkpoint(*environment, options.identity, state));
    if (!meta) return failure(ErrorKind::kIo, options.directory.string() + ": there is no checkpoint yet");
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

Result<Preload> preload(const Layout& layout, const PreloadVisitor& visitor) {
    const auto identity = ZABD_TRY(read_identity(real_file_system(), layout));
    const auto found = ZABD_TRY(read_hard_state(real_file_system(), layout.hard_state()));
    const HardState& hard_state = found.newest.state;
    const auto valid = found.newest.state.generation;
    const Generations generations(real_file_system(), layout, identity.value_or(0));
    const auto checkpoint = ZABD_TRY(preload_checkpoint(generations.checkpoint_options(valid), visitor));
    ZABD_TRY(visitor.on_state(summary_of(checkpoint), hard_state));
    auto log = ZABD_TRY(preload_log(LogTailer(generations.log_options(valid), checkpoint.zxid), visitor));
    return Preload{.hard_state = hard_state, .checkpoint = checkpoint, .log = std::move(log)};
}

}  // namespace zabd::storage
