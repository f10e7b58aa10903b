#include "storage/backup/vouching.hpp"

#include "storage/backup/time_crossings.hpp"
#include "zab/branches.hpp"

#include <map>
#include <ranges>
#include <set>
#include <utility>

namespace zabd::backup {
namespace {

bool leads_through(const Timelines& timelines, Zxid zxid) {
    const auto* writer = zab::find_writer(timelines, zxid);
    if (writer == nullptr) return zxid == timelines.front().after;
    return writer == &timelines.back() || zxid <= std::next(writer)->after;
}

}  // namespace

std::vector<Name> vouched_for_by(const Header& base, const Listing& listing) {
    std::vector<Name> names;
    if (base.timelines.empty()) return names;
    const auto end = Name::of(base);
    std::map<std::int32_t, Name> previous;  // of each member
    std::set<std::pair<std::int32_t, Epoch>> disordered;
    for (const auto& name : listing.files | std::views::keys) {
        if (name >= end) break;
        if (name.zxid < base.lineage.first || !leads_through(base.timelines, name.zxid)) continue;
        const auto before = std::exchange(previous.try_emplace(name.server, name).first->second, name);
        if (name.time_ms < before.time_ms)
            disordered.insert({{name.server, name.zxid.epoch()}, {name.server, before.zxid.epoch()}});
        if (name.time_ms <= end.time_ms + TimeCrossings::kWrongClockMs) names.push_back(name);
    }
    std::erase_if(names, [&](const Name& name) { return disordered.contains({name.server, name.zxid.epoch()}); });
    return names;
}

}  // namespace zabd::backup
