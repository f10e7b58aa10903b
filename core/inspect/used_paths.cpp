#include "core/inspect/used_paths.hpp"

#include <utility>

namespace zabd::core {
namespace {

/// Unlike znode::is_at_or_below(), for any text, and with an empty root.
bool lies_in(std::string_view path, std::string_view top) {
    return path.starts_with(top) && (path.size() == top.size() || path[top.size()] == '/');
}

/// Both are empty or begin with a slash.
std::string_view common_ancestor(std::string_view one, std::string_view other) {
    const auto same = one.substr(0, static_cast<std::size_t>(std::ranges::mismatch(one, other).in1 - one.begin()));
    return lies_in(one, same) && lies_in(other, same) ? same : same.substr(0, same.rfind('/'));
}

}  // namespace

void UsedPaths::note(std::string_view path, bool write, Instant now) {
    if (path.size() < 2 || path.front() != '/') return;
    const bool is_cut = path.size() > kPathBytesMax;
    if (is_cut) path = path.substr(0, path.rfind('/', kPathBytesMax));
    auto entry = std::ranges::find_if(
        entries_, [&](const Entry& known) { return known.and_below ? lies_in(path, known.path) : path == known.path; });
    if (entry == entries_.end()) {
        entries_.reserve(entries_.size() + 1);
        entry = entries_.insert(entries_.end(), {std::string(path)});
    }
    entry->and_below = entry->and_below || is_cut;
    (write ? entry->written : entry->read) = now;
    if (entries_.size() > kEntriesMax) merge_closest();
}

void UsedPaths::merge_closest() {
    Entry merged{.path = {}, .and_below = true};
    const auto depth = [](std::string_view path) { return std::ranges::count(path, '/'); };
    for (std::size_t one = 1; one < entries_.size(); ++one)
        for (std::size_t other = 0; other < one; ++other)
            if (const auto common = common_ancestor(entries_[one].path, entries_[other].path);
                depth(common) > depth(merged.path))
                merged.path = common;
    std::erase_if(entries_, [&](const Entry& entry) {
        if (!lies_in(entry.path, merged.path)) return false;
        merged.read = std::max(merged.read, entry.read);
        merged.written = std::max(merged.written, entry.written);
        return true;
    });
    entries_.push_back(std::move(merged));
}

UsedPaths::Use UsedPaths::in(std::string_view subtree) const {
    Use use;
    for (const auto& entry : entries_) {
        const bool inside = lies_in(entry.path, subtree);
        if (!inside && !(entry.and_below && lies_in(subtree, entry.path))) continue;
        use.is_certain = use.is_certain || inside;
        if (entry.read != kNever) use.read = std::max(use.read.value_or(kNever), entry.read);
        if (entry.written != kNever) use.written = std::max(use.written.value_or(kNever), entry.written);
    }
    return use;
}

}  // namespace zabd::core
