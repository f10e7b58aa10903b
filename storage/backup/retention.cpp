#include "storage/backup/retention.hpp"

#include "storage/backup/catalog.hpp"
#include "storage/backup/new_file.hpp"

#include <algorithm>
#include <ranges>
#include <set>

namespace zabd::backup {
namespace {

/// Files without an id may be from 0.2.0, which did not mark those of an archive.
bool is_single_backup(const Catalog& catalog, const Name& name) {
    if (name.kind != Kind::kBase) return false;
    const auto header = catalog.header(name);
    return header && !header->of_archive && header->lineage.id != HistoryId::kNone;
}

}  // namespace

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

std::vector<Name> Retention::expired(const Catalog& catalog, const SourceState& own, const Name& newest,
                                     Instant now) const {
    auto history = catalog.files_of(own.lineage, committed_branch(own.timelines, own.point.zxid));
    if (!history) return {};
    auto& names = history->names;
    std::erase_if(
        names, [&](const Name& name) { return name.server != own.server || catalog.branches_with(name).size() > 1; });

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
        if (is_single_backup(catalog, base)) continue;  // its owner may delete it
        if (auto reader = catalog.reader(base); !reader || !reader->read({})) continue;
        // A branch that the catalog has missed may have files among these, or a log soon after that continues them.
        const auto next_base =
            std::ranges::find(std::ranges::upper_bound(names, base), names.end(), Kind::kBase, &Name::kind);
        catalog.expect({names.begin(), next_base});
        for (auto name = names.begin(); name != next_base; ++name) catalog.read_header(*name);
        return old;
    }
    return {};
}

Result<void> Retention::apply(Store& store, const SourceState& own, const Name& newest, Instant now) {
    const auto& traits = store.traits();
    missed_base_ = false;
    const auto old = LiveArchive{store}.read([&](const Catalog& catalog) -> Result<std::vector<Name>> {
        missed_base_ = std::ranges::none_of(catalog.files() | std::views::keys, [&](const Name& name) {
            return name.kind == Kind::kBase && name.server == own.server;
        });
        auto names = expired(catalog, own, newest, now);
        std::erase_if(names, [&](const Name& name) {
            return catalog.files().at(name) != stored_name(name, traits) || is_single_backup(catalog, name);
        });
        return names;
    });
    if (!old) return store.check();
    // The oldest base goes first and alone, and then all logs that only it needed. So a crash leaves no gap.
    std::vector<std::string> batch;
    for (auto name = old->begin(); name != old->end(); ++name) {
        batch.push_back(stored_name(*name, traits));
        if (name->kind == Kind::kLog && name + 1 != old->end() && name[1].kind == Kind::kLog) continue;
        ZABD_TRY(store.remove(std::exchange(batch, {})));
        written_.erase(*name);
    }
    return {};
}

}  // namespace zabd::backup
