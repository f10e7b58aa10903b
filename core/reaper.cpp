#include "core/reaper.hpp"

#include "znode/owner.hpp"

#include <utility>

namespace zabd::core {

std::optional<std::string> Reaper::next(const znode::Tree& tree, const Now& now) {
    if (!scan_at_) scan_at_ = now.monotonic + interval_;
    if (now.monotonic >= *scan_at_ && !scan_from_) {
        scan_at_ = now.monotonic + interval_;
        scan_from_ = NodeId::kNone;
        found_.clear();
    }
    if (scan_from_) {
        scan(tree, now.wall);
        next_at_ = now.monotonic;
    }
    if (scan_from_ || found_.empty() || now.monotonic < next_at_) return std::nullopt;
    next_at_ += pause_;
    auto path = std::move(found_.front());
    found_.pop_front();
    return path;
}

void Reaper::scan(const znode::Tree& tree, WallTime wall) {
    constexpr int kNodesAtOnce = 4096;
    auto entry = tree.reapables().lower_bound(*scan_from_);
    for (int count = 0; count < kNodesAtOnce && entry != tree.reapables().end(); ++count, ++entry)
        if (const auto& node = tree.at(entry->second); due(node, wall)) found_.push_back(tree.path_of(node));
    scan_from_ = entry == tree.reapables().end() ? std::nullopt : std::optional(entry->first);
}

bool Reaper::due(const znode::Node& node, WallTime wall) const {
    if (node.child_count() > 0) return false;
    const Millis age{static_cast<std::int64_t>(wall) - node.mtime_ms()};
    if (znode::kind_of(node.owner()) == znode::Kind::kTtl) return age > Millis(znode::ttl_of(node.owner()));
    return node.creations() != 0 || (never_used_max_ > Millis(0) && age > never_used_max_);
}

}  // namespace zabd::core
