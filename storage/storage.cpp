#include "storage/storage.hpp"

#include "storage/file_copy.hpp"

#include <utility>

namespace zabd::storage {

Result<Storage> open_storage(const StorageOptions& options, const RecoveryVisitor<Checkpoint&>& visitor) {
    Storage storage;
    storage.directory = ZABD_TRY(DataDir::open(Layout(options.data_root, options.log_root)));
    const auto& layout = storage.directory->layout();
    ZABD_TRY(check_origin(layout));
    if (RunningMark::was_copied(layout))
        ZABD_TRY(rebuild_file_copy({real_file_system(), layout, storage.directory->identity(), {.log = options.log}},
                                   options.report));
    storage.watch = std::make_unique<FileWatch>();
    for (const auto& side : layout.sides())
        for (const auto& file : {side.format(), side.lock()}) storage.watch->track(file, 0);
    const Generations generations(*storage.watch, layout, storage.directory->identity(),
                                  {.log = options.log, .report = options.report});
    const GenerationThreads threads{generations, options.checkpoint, *storage.watch};

    const auto on_state = [&](const RecoveredState& found, std::unique_ptr<CheckpointStore> store) {
        storage.checkpoint_found = found.checkpoint;
        storage.checkpoint = threads.checkpoint(found.hard_state.generation, std::move(store), found.checkpoint.zxid);
        return visitor.on_state(found, *storage.checkpoint);
    };
    auto found = ZABD_TRY(recover(generations, {visitor.state, on_state, visitor.on_record, visitor.preloaded}));

    storage.running = std::make_unique<RunningMark>(layout);
    storage.hard_state_found = found.hard_state->current();
    storage.log_found = std::move(found.scan);
    storage.initialized = found.initialized;
    const auto valid = storage.hard_state_found.generation;
    storage.log = threads.log(valid, std::move(found.log));
    storage.hard_state = std::make_unique<HardStateWriter>(std::move(found.hard_state));
    storage.installer = std::make_unique<InstallerThread>(threads, valid, *storage.hard_state);
    return storage;
}

}  // namespace zabd::storage
