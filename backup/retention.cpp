#include "backup/retention.hpp"

#include <algorithm>
#include <ranges>
#include <set>

namespace zabd::backup {

/// The bases, the newest first.
std::vector<std::pair<Millis, Name>> Retention::by_age(const std::vector<Name>& names, Instant now) const {
    std::vector<std::pair<Millis, Name>> bases;
    auto age = now - began_;
    std::optional<std::int64_t> later_ms;
    for (const auto& name : names | std::views::reverse) {
        if (name.kind != Kind::kBase) continue;
        if (const auto written = written_.find(name); written != written_.end()) {
            bases.emplace_back(now - written->second, name);
            continue;
        }
        age += std::clamp(Millis(later_ms.value_or(name.time_ms) - name.time_ms), Millis(0), options_.base_interval);
        later_ms = name.time_ms;
        bases.emplace_back(age, name);
    }
    std::ranges::stable_sort(bases, {},
                             [](const auto& base) { return std::pair(~base.second.zxid.value, base.first); });
    return bases;
}

Result<void> Retention::apply(storage::FileSystem& files, const std::filesystem::path& directory, const Present& own,
                              const Name& newest, Instant now) {
    const auto catalog = Catalog::open(files, directory);
    const auto* const history = catalog ? catalog->find(own.lineage, own.point.zxid) : nullptr;
    if (history == nullptr) return {};
    auto names = history->names;
    std::erase_if(names, [&](const Name& name) { return name.server != own.server; });

    std::set<Name> kept{newest};
    std::size_t bases = 0;
    for (const auto& [age, base] : by_age(names, now)) {
        kept.insert(base);
        if (++bases < options_.keep_bases || age < options_.keep_time) continue;
        auto old = names;
        const Name last_old{base.zxid, base.time_ms, base.server, Kind::kLog};  // the log that leads to it
        std::erase_if(
            old, [&](const Name& name) { return kept.contains(name) || (name.kind == Kind::kLog && name > last_old); });
        if (old.empty()) break;
        if (auto reader = catalog->reader(base); !reader || !reader->read({})) continue;
        for (const auto& name : old) {  // the oldest first, so that a crash leaves no gap
            if (auto removed = files.remove(directory / name.text()); !removed) return removed;
            if (auto synced = files.sync_directory(directory); !synced) return synced;
            written_.erase(name);
        }
        break;
    }
    return {};
}

}  // namespace zabd::backup
