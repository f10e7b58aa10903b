#include "storage/backup/retention.hpp"

#include "storage/backup/catalog.hpp"
#include "storage/backup/new_file.hpp"

#include <fmt/format.h>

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

bool is_intact(const Catalog& catalog, const Name& name) {
    auto reader = catalog.reader(name);
    return reader && reader->read({});
}

/// For one of a member's `names` whose header was not read: whether other files show that it is of their archive.
bool is_attested(const Catalog& catalog, const std::vector<Name>& names, const Name& name) {
    constexpr std::int64_t kFirstLogMaxMs = 120'000;  // even an idle server writes one each minute
    const auto is_log = [](const Name& other) { return other.kind == Kind::kLog; };
    if (catalog.is_vouched_for(name) && (is_log(name) || catalog.listing().has_log_to(name))) return true;
    const auto next = std::find_if(std::ranges::upper_bound(names, log_to(name)), names.end(), is_log);
    if (next == names.end()) return false;
    const bool begins_logs = next == std::ranges::find_if(names, is_log) && next[-1] == name &&
                             next->time_ms - name.time_ms <= kFirstLogMaxMs;
    if (catalog.is_vouched_for(name) && begins_logs) return true;
    return catalog.unreadable().contains(name) && catalog.continues(*next, name);
}

/// A single backup cannot, because its owner may delete it. A cold base was intact when it was stored, but then one of
/// the `kept` must be readable.
bool can_begin_archive(const Catalog& catalog, const Name& base, const std::set<Name>& kept) {
    if (!catalog.is_cold(base)) return !is_single_backup(catalog, base) && is_intact(catalog, base);
    return catalog.listing().has_log_to(base) && std::ranges::any_of(kept | std::views::reverse, [&](const Name& name) {
               return name.kind == Kind::kBase && catalog.files().contains(name) && is_intact(catalog, name);
           });
}

/// From the last to the first, because the oldest files are the first to turn cold.
void read_headers(const Catalog& catalog, std::vector<Name> names) {
    constexpr int kColdInRowMax = 16;
    std::ranges::reverse(names);
    catalog.expect(names);
    int cold = 0;
    for (auto name = names.begin(); name != names.end() && cold < kColdInRowMax; ++name)
        cold = catalog.is_cold(*name) ? cold + 1 : 0;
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

Retention::Expired Retention::expired(const Catalog& catalog, const SourceState& own, const Name& newest,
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
        const auto last_old = log_to(base);
        std::erase_if(
            old, [&](const Name& name) { return kept.contains(name) || (name.kind == Kind::kLog && name > last_old); });
        if (old.empty()) break;
        if (!can_begin_archive(catalog, base, kept)) continue;
        // A branch that the catalog has missed may have files among these, or a log soon after that continues them.
        const auto next_base =
            std::ranges::find(std::ranges::upper_bound(names, base), names.end(), Kind::kBase, &Name::kind);
        read_headers(catalog, {names.begin(), std::max(next_base, std::ranges::upper_bound(names, old.back()))});
        Expired expired;
        for (const auto& name : old)
            (catalog.was_read(name) || is_attested(catalog, names, name) ? expired.old : expired.doubtful)
                .push_back(name);
        return expired;
    }
    return {};
}

Result<void> Retention::apply(Store& store, const SourceState& own, const Name& newest, Instant now) {
    const auto& traits = store.traits();
    missed_base_ = false;
    Result<void> outcome;
    const auto old = LiveArchive{store}.read([&](const Catalog& catalog) -> Result<std::vector<Name>> {
        missed_base_ = std::ranges::none_of(catalog.files() | std::views::keys, [&](const Name& name) {
            return name.kind == Kind::kBase && name.server == own.server;
        });
        auto [names, doubtful] = expired(catalog, own, newest, now);
        std::erase_if(names, [&](const Name& name) {
            return catalog.files().at(name) != stored_name(name, traits) || is_single_backup(catalog, name);
        });
        outcome = {};
        if (!doubtful.empty())
            outcome = failure(ErrorKind::kIo,
                              fmt::format("{}: is old, but stays, because it cannot be read and may be a single backup "
                                          "or of another branch. Such files: {}. Delete them if you do not need them",
                                          catalog.address_of(doubtful.back()), doubtful.size()));
        return std::move(names);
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
    return outcome;
}

}  // namespace zabd::backup
