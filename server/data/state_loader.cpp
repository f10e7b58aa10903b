#include "server/data/state_loader.hpp"

#include "core/state_machine.hpp"
#include "server/system/server_log.hpp"

#include <utility>

namespace zabd::server {

struct StateLoader::Replay {
    explicit Replay(core::Recovered& from)
        : machine(options, work, sessions, {std::move(from.state), std::move(from.sessions), from.zxid}, from.fresh),
          images(from.zxid) {
        if (from.hard_state.mixed_since(from.zxid)) machine.accept_zookeeper_passwords();
    }

    void take_images() {
        if (auto taken = machine.take_images({})) images.add(std::move(*taken));
    }

    core::Options options;
    core::Work work;
    session::Tracker sessions{options.zab.self, options.zab.tick};
    core::StateMachine machine;
    storage::PendingImages images;
};

StateLoader::StateLoader(std::size_t frame_bytes_max) : large_nodes_(frame_bytes_max) {}
StateLoader::~StateLoader() = default;

storage::CheckpointVisitor StateLoader::visitor() {
    auto visitor = restorer_.visitor();
    visitor.on_node = [this, restore = visitor.on_node](const NodeRecord& record, Bytes data) {
        large_nodes_.add(record, data.size());
        return restore(record, std::move(data));
    };
    visitor.on_progress = [](const storage::LoadProgress& progress) {
        log_info("loading the checkpoint: nodes={} of {}", progress.nodes, progress.nodes_total);
    };
    return visitor;
}

Result<void> StateLoader::end_checkpoint(const storage::CheckpointSummary& summary, const HardState& hard_state) {
    recovered_ = ZABD_TRY(restorer_.finish(summary));
    recovered_.hard_state = hard_state;
    return {};
}

void StateLoader::apply(LogRecord record) {
    if (!replay_) {
        replay_ = std::make_unique<Replay>(recovered_);
    } else if (record.zxid.epoch() != zxid().epoch()) {  // the storage reports an epoch that ends at the checkpoint
        recovered_.epoch_ends.push_back(zxid());
    }
    const auto& hard_state = recovered_.hard_state;
    const auto fit = record.zxid <= hard_state.fuzzy_until ? znode::ApplyMode::kFuzzy : znode::ApplyMode::kExact;
    const core::Committed committed{record.zxid, std::move(record.txn), fit};
    core::Outputs warnings;  // the runtime before has logged them
    while (!replay_->machine.apply(committed, hard_state, warnings).complete) {
    }
    recovered_.zxid = record.zxid;
    if (replay_->machine.images().has_many()) replay_->take_images();
}

core::Recovered StateLoader::finish(const storage::RecoveredState& found, storage::Checkpoint& checkpoint) {
    if (const auto replay = std::move(replay_)) {
        replay->take_images();
        checkpoint.adopt(std::move(replay->images));
        auto replayed = std::move(replay->machine).release();
        recovered_.state = std::move(replayed.state);
        recovered_.sessions = std::move(replayed.sessions);
        recovered_.fresh = false;
    }
    recovered_.hard_state = found.hard_state;
    recovered_.log_begin = found.log_begin;
    recovered_.epoch_ends.insert(recovered_.epoch_ends.begin(), found.epoch_ends.begin(), found.epoch_ends.end());
    return std::move(recovered_);
}

}  // namespace zabd::server
