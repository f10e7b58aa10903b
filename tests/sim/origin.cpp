#include "tests/sim/origin.hpp"

#include "base/assert.hpp"
#include "storage/backup/file_reader.hpp"
#include "storage/backup/new_history.hpp"
#include "tests/sim/workload.hpp"

#include <algorithm>
#include <utility>

namespace zabd::sim {

Origin::Origin(Way way, Server& survivor, const History& history) : way_(way) {
    survivor.cut_power();
    if (auto opened = survivor.store().open()) {  // else it is corrupted, and nothing is left
        checkpoint_ = std::move(opened->checkpoint);
        if (way == Way::kRecovered) {
            records_ = std::move(opened->records);
            epoch_accepted_ = survivor.store().hard_state().accepted_epoch;
        }
    }
    model_ = history.model_at(checkpoint_.summary.zxid);
    for (const auto& record : records_) (void)History::execute(history.record(record.zxid), model_);
}

Origin::Origin(Random& random) : way_(Way::kRestoredWithId) {
    const auto zxid = Zxid::of(1, 1);
    const wire::AclList open{{wire::kAllPermissions, {"world", "anyone"}}};
    znode::State young;
    for (const auto top : kTops) {
        const wire::CreateRequest request{top, std::nullopt, open, wire::CreateMode::kPersistent};
        (void)model_.write(wire::OpCode::kCreate, wire::encoded(request), {.zxid = zxid});
        young.tree.create({.path = top, .data{}, .zxid = zxid, .parent_creations = model_.find("/")->creations});
    }
    const auto near_end = [&] {
        constexpr std::int32_t kEnds[] = {INT32_MAX, INT32_MAX, INT32_MAX / 2, -2};  // cversion counts twice as fast
        const auto end = random.pick(kEnds);
        return end - static_cast<std::int32_t>(random.below(6));
    };
    auto images = young.images();
    auto aged = znode::Tree::empty();
    for (auto& image : images.nodes) {
        auto& record = image.record;
        if (record.pzxid == zxid) {
            record.version = near_end();
            record.aversion = near_end();
            record.creations = near_end();
            model_.set_counters("/" + record.name, {record.version, record.aversion, record.creations});
        }
        const bool fits = aged.restore(record, image.data);
        ZABD_ASSERT(fits);
    }
    images.zxid = zxid;
    images.digest = aged.digest();
    checkpoint_.add(images);
}

std::unique_ptr<core::ImportedState> replayed(const Images& checkpoint, const std::vector<LogRecord>& records) {
    auto recovered = restored(checkpoint);
    ZABD_ASSERT(recovered.has_value());
    auto state = std::make_unique<core::ImportedState>();
    state->load(std::move(recovered->state), std::move(recovered->sessions), recovered->zxid);
    for (const auto& record : records) {
        const auto transaction = backup::Transaction::of(record.txn.view());
        const bool fits = transaction && state->replay(transaction->header, transaction->body);
        ZABD_ASSERT(fits);
    }
    return state;
}

void Origin::plant(const std::vector<std::unique_ptr<Server>>& servers, History& history, Random& random) const {
    for (const auto& server : servers) server->set_wall_clock(waited_.count() / 1000);
    auto now_ms = static_cast<std::int64_t>(servers.front()->now().wall) - 30'000;
    backup::NewHistoryOptions wishes{.epoch_replaced = epoch_accepted_};
    Zxid first;
    for (const auto& server : servers) {
        if (way_ == Way::kRecovered && first != Zxid{} && random.coin()) continue;
        wishes.now = WallTime{now_ms};
        wishes.random = random.next();
        now_ms += static_cast<std::int64_t>(random.below(3000));
        const auto begun = replayed(checkpoint_, records_);
        const auto made = backup::NewHistory::begin(*begun, wishes);
        if (!made) violated("I-DUR", "a member cannot be restored: " + made.error().where);
        if (way_ != Way::kRestoredApart) {
            wishes.id = made->marks().lineage.id;
            wishes.epoch = made->marks().accepted_epoch;
        }
        first = begun->zxid();
        server->store().create(*begun, made->marks());
    }
    auto model = model_;
    while (!model.sessions().empty()) (void)model.close_session({first, 0, model.sessions().begin()->first});
    history.begin_with(first, std::move(model));
}

}  // namespace zabd::sim
