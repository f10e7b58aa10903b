#include "ops/past/change_list.hpp"

#include "znode/path.hpp"

#include <algorithm>

namespace zabd::ops::past {
namespace {

std::size_t text_bytes_of(const PastChange& change) {
    return change.path.size() + (change.data ? change.data->size() : 0);
}

}  // namespace

void ChangeList::add(PastChange change, std::string_view checked, std::size_t tree_nodes) {
    constexpr std::int64_t kPauseMsMax = 5000;
    const bool marked = !checked.empty() && znode::is_at_or_below(change.path, checked);
    const Entries::key_type key{Author(change.session, marked ? checked : ""), ++serial_};
    auto begin_ms = change.time_ms;
    change.zxid_first = change.zxid;
    for (const auto after = entries_.lower_bound(key);
         grouped_ && change.operation == "delete" && after != entries_.begin();) {
        const auto previous = std::prev(after);
        const auto& earlier = previous->second.change;
        if (previous->first.first != key.first) break;
        // No client has seen a node that one transaction creates and deletes, as a move and an undo do.
        if (earlier.operation == "create" && earlier.zxid == change.zxid && earlier.path == change.path &&
            change.nodes == 1)
            return erase(previous);
        if (earlier.operation != "delete" || earlier.path == change.path ||
            !znode::is_at_or_below(earlier.path, change.path))
            break;
        if (!marked && begin_ms - kPauseMsMax > earlier.time_ms) break;
        change.nodes += earlier.nodes;
        change.zxid_first = earlier.zxid_first;
        begin_ms = previous->second.begin_ms;
        erase(previous);
    }
    text_bytes_ += text_bytes_of(change);
    by_serial_[serial_] = entries_.emplace(key, Entry{std::move(change), begin_ms}).first;
    if (grouped_) kept_max_ = std::max(kept_max_, kPastChangesMax + tree_nodes);  // all may yet become one entry
    for (; entries_.size() > (text_bytes_ > text_bytes_max_ ? kPastChangesMax : kept_max_); ++dropped_)
        erase(by_serial_.begin()->second);
}

std::vector<PastChange> ChangeList::last(std::size_t count) const {
    std::vector<PastChange> changes;
    auto left = by_serial_.size();
    for (const auto& [serial, entry] : by_serial_)
        if (left-- <= count) changes.push_back(entry->second.change);
    return changes;
}

void ChangeList::erase(Entries::iterator entry) {
    text_bytes_ -= text_bytes_of(entry->second.change);
    by_serial_.erase(entry->first.second);
    entries_.erase(entry);
}

}  // namespace zabd::ops::past
