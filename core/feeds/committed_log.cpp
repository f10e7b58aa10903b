#include "core/feeds/committed_log.hpp"

#include "base/assert.hpp"
#include "zab/ensemble_id.hpp"
#include "zab/history.hpp"

#include <algorithm>
#include <utility>

namespace zabd::core {
namespace {

constexpr std::size_t kChunksMax = 4;
constexpr Millis kChunksKept{5'000};

}  // namespace

wire::Position position_applied(const Pipeline& pipeline) {
    const auto& zab = pipeline.zab();
    const auto& state = zab.hard_state();
    return {state.mixed() ? HistoryId::kNone : zab::lineage_of(state, zab.zxid_proposed()).id,
            pipeline.machine().zxid_applied()};
}

bool has_exact_state(const Pipeline& pipeline) {
    return pipeline.residence() == Residence::kInMemory &&
           pipeline.machine().zxid_applied() >= pipeline.zab().hard_state().fuzzy_until;
}

std::optional<wire::BatchStatus> CommittedLog::objection_to(wire::Position position) const {
    using enum wire::BatchStatus;
    const auto now = position_applied(core_.pipeline);
    const auto& history = core_.zab().history();
    if (position.history != HistoryId::kNone && position.history != now.history) return kOtherHistory;
    if (position.zxid == now.zxid) return std::nullopt;
    if (position.zxid > now.zxid || position.zxid < core_.zab().hard_state().lineage.first) return kOtherHistory;
    if (position.zxid < history.begin()) return kTooOld;
    return history.holds(position.zxid) ? std::nullopt : std::optional(kOtherHistory);
}

const LogRecord* CommittedLog::next(Zxid after) {
    ZABD_ASSERT(after < core_.zxid_applied());
    if (const auto* record = core_.zab().history().next(after)) return record;
    for (const auto& [begin, records] : chunks_) {
        if (after < begin || after >= records.back().zxid) continue;
        used_at_ = core_.now.monotonic;
        return &*std::ranges::upper_bound(records, after, {}, &LogRecord::zxid);
    }
    return nullptr;
}

std::optional<Zxid> CommittedLog::reading() const { return read_ ? std::optional(read_->after) : std::nullopt; }

void CommittedLog::read(Zxid after, Outputs& out) {
    ZABD_ASSERT(!read_);
    read_ = {after, core_.zxid_applied()};
    out.items.emplace_back(ReadLog{kReadTag, after, core_.options.zab.catch_up_bytes});
}

void CommittedLog::on(const LogRead& read) {
    ZABD_ASSERT(read_);
    const auto [after, applied] = *std::exchange(read_, std::nullopt);
    Chunk chunk{after, {}};
    for (auto last = after; const auto& record : read.records) {
        if (record.zxid > applied || !follows(std::exchange(last, record.zxid), record.zxid)) break;
        chunk.records.push_back(record);
    }
    if (chunk.records.empty()) return;
    if (chunks_.size() == kChunksMax) chunks_.pop_back();
    chunks_.push_front(std::move(chunk));
    used_at_ = core_.now.monotonic;
}

void CommittedLog::time_passed() {
    if (!chunks_.empty() && core_.now.monotonic - used_at_ > kChunksKept) chunks_.clear();
}

}  // namespace zabd::core
