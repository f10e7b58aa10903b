#include "backup/catalog.hpp"

#include "backup/moment.hpp"
#include "base/text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

namespace zabd::backup {
namespace {

constexpr Epoch kUnnamedEpochs = 1000;

/// Below 2^32, where hardly a drawn id is.
HistoryId id_or_made_up(const Lineage& lineage, Zxid zxid) {
    if (lineage.id != HistoryId::kNone) return lineage.id;
    return HistoryId{std::int64_t{zxid.epoch()} / kUnnamedEpochs * kUnnamedEpochs + 1};
}

bool is_made_up(HistoryId id) { return static_cast<std::uint64_t>(id) <= UINT32_MAX; }

}  // namespace

HistoryId HistoryFiles::real_id() const { return is_made_up(lineage.id) ? HistoryId::kNone : lineage.id; }

std::string HistoryFiles::text() const {
    auto text = "history=" + history_text(lineage.id);
    if (is_made_up(lineage.id)) text += " (its files have no id)";
    if (!lineage.restored()) return text;
    const auto parent = lineage.parent == HistoryId::kNone ? "" : " from history=" + history_text(lineage.parent);
    return fmt::format("{} (restored{} at zxid={})", text, parent, hex(lineage.branched_at));
}

/// Assigns each file to a history.
class Catalog::Sorting {
public:
    explicit Sorting(Catalog& catalog) : catalog_(catalog) {}

    void run() {
        std::map<std::pair<std::int32_t, Epoch>, std::vector<Name>> groups;
        for (const auto& name : catalog_.paths_ | std::views::keys)
            groups[{name.server, name.zxid.epoch()}].push_back(name);
        for (const auto& names : groups | std::views::values) sort_group(names);
        sort_unreadable();
        for (const auto& [log, before] : continuations_) join(log, before);
        join_upgrades();
        for (const auto& [name, id] : ids_) add(name, id);
    }

private:
    /// None: the header is damaged.
    HistoryId read_id(const Name& name) {
        if (const auto known = ids_.find(name); known != ids_.end()) return known->second;
        const auto reader = catalog_.reader(name);
        if (!reader) return HistoryId::kNone;
        const auto& header = reader->header();
        const auto id = id_or_made_up(header.lineage, name.zxid);
        if (auto& lineage = lineages_[id]; !lineage.restored()) lineage = header.lineage;
        if (name.kind == Kind::kLog) continuations_.emplace_back(name, header.from);
        return ids_[name] = id;
    }

    /// A history's files begin with a base, so none can hide between two logs of another.
    void sort_group(const std::vector<Name>& names) {
        const auto id = read_id(names.front());
        const auto agrees = [&](const Name& name) {
            return (name.kind == Kind::kLog && name != names.back()) || read_id(name) == id;
        };
        const bool uniform = id != HistoryId::kNone && std::ranges::all_of(names, agrees);
        for (const auto& name : names) uniform ? void(ids_[name] = id) : void(read_id(name));
    }

    /// They go with the file before, so that their states are missed.
    void sort_unreadable() {
        auto id = ids_.empty() ? id_or_made_up({}, {}) : ids_.begin()->second;
        for (const auto& name : catalog_.paths_ | std::views::keys) id = ids_.try_emplace(name, id).first->second;
    }

    void join(const Name& log, const Point& from) {
        for (const auto kind : {Kind::kBase, Kind::kLog}) {
            const auto before = ids_.find(Name::of(from, log.server, kind));
            if (before == ids_.end() || !(is_made_up(before->second) || is_made_up(ids_.at(log)))) continue;
            auto earlier = joined(before->second), later = joined(ids_.at(log));
            if (is_made_up(later)) std::swap(earlier, later);
            if (earlier != later) joined_[earlier] = later;
        }
    }

    /// No log connects the backups from before and after an upgrade or a migration. An archive has such a log.
    void join_upgrades() {
        std::map<HistoryId, Name> last_names;
        for (const auto& [name, id] : ids_) last_names[joined(id)] = name;
        for (const auto& [id, last] : last_names) {
            const auto next = ids_.upper_bound(last);
            if (!is_made_up(id) || last.kind != Kind::kBase || next == ids_.end()) continue;
            const auto later = joined(next->second);
            const bool goes_on = next->first.time_ms > last.time_ms && id_or_made_up({}, next->first.zxid) == id;
            if (goes_on && !is_made_up(later) && !lineages_[later].restored()) joined_[id] = later;
        }
    }

    [[nodiscard]] HistoryId joined(HistoryId id) const {
        while (joined_.contains(id)) id = joined_.at(id);
        return id;
    }

    void add(const Name& name, HistoryId own) {
        const auto id = joined(own);
        const auto [place, is_new] = catalog_.places_.try_emplace(id, catalog_.histories_.size());
        if (is_new) {
            catalog_.histories_.push_back({lineages_[id], {}});
            catalog_.histories_.back().lineage.id = id;
        }
        catalog_.places_[own] = place->second;
        catalog_.histories_[place->second].names.push_back(name);
    }

    Catalog& catalog_;
    std::map<Name, HistoryId> ids_;
    std::map<HistoryId, Lineage> lineages_;
    std::vector<std::pair<Name, Point>> continuations_;  // logs, each with the point before it
    std::map<HistoryId, HistoryId> joined_;              // the first id is another name of the second
};

Result<Catalog> Catalog::open(storage::FileSystem& files, const std::filesystem::path& place) {
    Catalog catalog(files, place);
    if (std::error_code error; std::filesystem::is_regular_file(place, error)) {
        const auto reader = FileReader::open(files, place);
        if (!reader) return std::unexpected(reader.error());
        catalog.paths_[Name::of(reader->header())] = place;
    } else {
        const auto names = files.list(place);
        if (!names) return failure(ErrorKind::kBadConfig, names.error().where);
        for (const auto& text : *names)
            if (const auto name = Name::parse(text)) catalog.paths_[*name] = place / text;
    }
    if (catalog.paths_.empty())
        return failure(
            ErrorKind::kBadConfig,
            place.string() + ": has no file of a backup or an archive. If a backup was renamed, give the file itself");
    Sorting(catalog).run();
    return catalog;
}

Result<FileReader> Catalog::reader(const Name& name) const {
    auto reader = FileReader::open(*files_, paths_.at(name));
    if (!reader || Name::of(reader->header()) == name) return reader;
    return failure(ErrorKind::kDamaged,
                   paths_.at(name).string() + ": has the content of " + Name::of(reader->header()).text());
}

const HistoryFiles* Catalog::find(HistoryId id) const {
    const auto place = places_.find(id);
    return place == places_.end() ? nullptr : &histories_[place->second];
}

const HistoryFiles* Catalog::find(const Lineage& lineage, Zxid zxid) const {
    return find(id_or_made_up(lineage, zxid));
}

const HistoryFiles* Catalog::parent_of(const HistoryFiles& child) const {
    const auto& lineage = child.lineage;
    const auto* parent = lineage.restored() ? find({.id = lineage.parent}, lineage.branched_at) : nullptr;
    // A parent begins earlier, so no file can make a circle.
    return parent != nullptr && parent < &child ? parent : nullptr;
}

}  // namespace zabd::backup
