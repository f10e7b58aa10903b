#include "znode/reaper.hpp"

#include "base/assert.hpp"
#include "znode/disposable.hpp"

#include <utility>

namespace zabd::znode {

namespace {

constexpr int kNodesAtOnce = 4096;
constexpr std::size_t kPathBytesAtOnce = 256 << 10;

}  // namespace

std::optional<std::string> Reaper::next(const Tree& tree, const Now& now, Progress progress) {
    if (!scan_at_) {  // this may be the step that ends the recovery, which must add nothing to the log
        scan_at_ = now.monotonic + interval_;
        next_at_ = now.monotonic;
        return std::nullopt;
    }
    if (const auto* expired = ttl_paced_ ? nullptr : due_ttl_node(tree, now.wall, progress))
        return add_to_round(tree, *expired);
    look_for_containers(tree, now);
    if (scan_from_ || now.monotonic < next_at_) return std::nullopt;
    if (!found_.empty()) {
        next_at_ += pause_;
        auto path = std::move(found_.front());
        found_.pop_front();
        return path;
    }
    if (const auto* expired = ttl_paced_ ? due_ttl_node(tree, now.wall, progress) : nullptr) {
        next_at_ += pause_;
        return add_to_round(tree, *expired);
    }
    next_at_ = now.monotonic;  // idle time is not saved up for a burst
    return std::nullopt;
}

// --- containers ------------------------------------------------------------------------------------------------------

void Reaper::look_for_containers(const Tree& tree, const Now& now) {
    if (now.monotonic >= *scan_at_ && !scan_from_) {
        scan_at_ = now.monotonic + interval_;
        scan_from_ = NodeId::kNone;
        scanned_ = now.wall;
        found_.clear();
    }
    if (!scan_from_) return;
    const auto& containers = tree.inventory().containers();
    auto entry = containers.lower_bound(*scan_from_);
    std::size_t bytes = 0;
    for (int count = 0; count < kNodesAtOnce && bytes < kPathBytesAtOnce && entry != containers.end(); ++count, ++entry)
        if (const auto& node = tree.at(entry->second); due(node, now.wall))
            bytes += found_.emplace_back(tree.path_of(node)).size();
    scan_from_ = entry == containers.end() ? std::nullopt : std::optional(entry->first);
    next_at_ = now.monotonic;
}

bool Reaper::due(const Node& container, WallTime wall) const {
    if (container.child_count() > 0 || (is_disposable(container) && container.aversion() != 0)) return false;
    const Millis age{static_cast<std::int64_t>(wall) - container.mtime_ms()};
    return container.creations() != 0 || (never_used_max_ > Millis(0) && age > never_used_max_);
}

// --- TTL nodes -------------------------------------------------------------------------------------------------------

void Reaper::time_passed(const Tree& tree, WallTime wall, Passed passed) {
    const bool nothing_to_spare = passed.served > Millis(0) && tree.inventory().ttl_deadlines().empty();
    grace_ = nothing_to_spare ? Millis(0) : std::max(grace_ - passed.served, Millis(0));
    if (grace_ == Millis(0)) spared_.reset();
    if (passed.all <= passed.served) return;
    grace_ = std::min(grace_ + (passed.all - passed.served), interval_);
    outage_end_ = wall;
}

const Reaper::TtlEntry* Reaper::due_ttl_node(const Tree& tree, WallTime wall, Progress progress) {
    if (round_.end && progress.applied < *round_.end) return nullptr;
    if (round_.end) round_ = {};
    if (ttl_by_interval_) {
        if (!scanned_) return nullptr;
        wall = std::min(wall, *scanned_);
    }
    const auto& deadlines = tree.inventory().ttl_deadlines();
    const auto after = std::max(round_.last, spared_);
    auto entry = after ? deadlines.upper_bound(*after) : deadlines.begin();
    for (int count = 0; count < kNodesAtOnce && round_.size < kRoundNodesMax; ++count, ++entry) {
        if (entry == deadlines.end() || entry->first.first >= wall) break;
        if (grace_ == Millis(0) || WallTime{tree.at(entry->second).mtime_ms()} >= outage_end_) return &*entry;
        spared_ = entry->first;
    }
    if (round_.size != 0) round_.end = progress.proposed;
    return nullptr;
}

std::string Reaper::add_to_round(const Tree& tree, const TtlEntry& entry) {
    ZABD_ASSERT(!round_.end);
    ZABD_ASSERT(round_.size < kRoundNodesMax);
    ++round_.size;
    round_.last = entry.first;
    return tree.path_of(tree.at(entry.second));
}

}  // namespace zabd::znode
