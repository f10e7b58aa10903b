#include "storage/backup/catalog.hpp"

#include "base/text.hpp"
#include "storage/backup/recovery_target.hpp"
#include "zab/branches.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <ranges>
#include <thread>

namespace zabd::backup {
namespace {

constexpr Epoch kUnnamedEpochs = 1000;

/// Synthetic ids are below 2^32, where a random id is very unlikely to be.
HistoryId id_or_synthetic(const Lineage& lineage, Zxid zxid) {
    if (lineage.id != HistoryId::kNone) return lineage.id;
    return HistoryId{std::int64_t{zxid.epoch()} / kUnnamedEpochs * kUnnamedEpochs + 1};
}

bool is_synthetic(HistoryId id) { return static_cast<std::uint64_t>(id) <= UINT32_MAX; }

Result<FileReader> open_in(Store& store, const std::string& name, Store::Part part) {
    auto input = ZABD_TRY(store.get(name, part));
    return FileReader::open(std::move(input), store.address_of(name));
}

/// Waits up to a minute while the file is incomplete and keeps changing. zabd gives a file its final name only when it
/// is complete, but cp does so at the start.
void await_copy(Store& store, const std::string& name) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(1);
    while (store.was_just_written(name) && std::chrono::steady_clock::now() < deadline) {
        if (auto reader = open_in(store, name, Store::Part::kWhole); reader && reader->read({})) return;
        std::this_thread::sleep_for(std::chrono::milliseconds(50));
    }
}

Result<Listing> listing_of(Store& store) {
    if (const auto& only = store.traits().only; !only.empty()) {
        const auto reader = ZABD_TRY(open_in(store, only, Store::Part::kHead));
        return Listing{{{Name::of(reader.header()), only}}};
    }
    auto names = store.list();
    ZABD_TRY(store.check());
    if (!names) return failure(ErrorKind::kBadConfig, names.error().where);
    auto listing = Listing::of(std::move(*names));
    if (!listing.files.empty()) return listing;
    auto other = listing.unused.empty() ? "" : ", but others such as " + printable(listing.unused.front());
    if (other.empty() && store.traits().place.starts_with("crypt+")) other = " that is encrypted";
    return failure(ErrorKind::kBadConfig,
                   store.traits().place + ": " +
                       listing.why_incomplete().value_or("has no file of a backup or an archive" + other +
                                                         ". If a backup was renamed, give the file itself"));
}

}  // namespace

HistoryId HistoryFiles::real_id() const { return is_synthetic(lineage.id) ? HistoryId::kNone : id(); }

std::string HistoryFiles::text() const {
    auto text = "history=" + history_text(id());
    if (forked()) text += " (a branch of history=" + history_text(lineage.id) + ")";
    if (is_synthetic(lineage.id)) text += " (its files have no id)";
    if (!lineage.restored()) return text;
    const auto parent = lineage.parent == HistoryId::kNone ? "" : " from history=" + history_text(lineage.parent);
    return fmt::format("{} (restored{} at zxid={})", text, parent, hex(lineage.branched_at));
}

/// Assigns each file to a history.
class Catalog::Classifier {
public:
    explicit Classifier(Catalog& catalog) : catalog_(catalog) {}

    void run() {
        std::map<std::pair<std::int32_t, Epoch>, std::vector<Name>> groups;
        for (const auto& name : catalog_.files() | std::views::keys)
            groups[{name.server, name.zxid.epoch()}].push_back(name);
        std::vector<Name> ends;
        for (const auto& names : groups | std::views::values) ends.insert(ends.end(), {names.front(), names.back()});
        catalog_.expect(ends);
        for (const auto& name : ends) read_id(name);
        for (const auto& names : groups | std::views::values) sort_group(names);
        sort_unreadable();
        for (const auto& [log, before] : continuations_) join(log, before);
        join_upgrades();
        for (const auto& [name, id] : ids_) add(name, id);
        for (auto& history : histories_) catalog_.add_branches(std::move(history));
    }

private:
    /// None: the header is corrupt.
    HistoryId read_id(const Name& name) {
        if (const auto known = ids_.find(name); known != ids_.end()) return known->second;
        const auto read = catalog_.header(name);
        if (!read) return HistoryId::kNone;
        const auto& header = *read;
        const auto id = id_or_synthetic(header.lineage, name.zxid);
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
        bool uniform = !catalog_.options_.all_headers && id != HistoryId::kNone && std::ranges::all_of(names, agrees);
        // A branch need not begin with a base. But it reuses zxids, so its timestamps are out of order with its
        // neighbours'.
        for (std::size_t at = 1; uniform && at < names.size(); ++at)
            if (names[at].time_ms < names[at - 1].time_ms)
                uniform = read_id(names[at - 1]) == id && read_id(names[at]) == id;
        if (!uniform) catalog_.expect(names);
        for (const auto& name : names) uniform ? void(ids_[name] = id) : void(read_id(name));
    }

    /// Assigns each unreadable file to the history of the preceding file, so that its states are reported as missing.
    void sort_unreadable() {
        auto id = ids_.empty() ? id_or_synthetic({}, {}) : ids_.begin()->second;
        for (const auto& name : catalog_.files() | std::views::keys) id = ids_.try_emplace(name, id).first->second;
    }

    void join(const Name& log, const Point& from) {
        for (const auto kind : {Kind::kBase, Kind::kLog}) {
            const auto before = ids_.find(Name::of(from, log.server, kind));
            if (before == ids_.end() || !(is_synthetic(before->second) || is_synthetic(ids_.at(log)))) continue;
            auto earlier = joined(before->second), later = joined(ids_.at(log));
            if (is_synthetic(later)) std::swap(earlier, later);
            if (earlier != later) joined_[earlier] = later;
        }
    }

    /// No log connects the backups from before and after an upgrade or a migration. An archive has such a log.
    void join_upgrades() {
        std::map<HistoryId, Name> last_names;
        for (const auto& [name, id] : ids_) last_names[joined(id)] = name;
        for (const auto& [id, last] : last_names) {
            const auto next = ids_.upper_bound(last);
            if (!is_synthetic(id) || last.kind != Kind::kBase || next == ids_.end()) continue;
            const auto later = joined(next->second);
            const bool continues = next->first.time_ms > last.time_ms && id_or_synthetic({}, next->first.zxid) == id;
            if (continues && !is_synthetic(later) && !lineages_[later].restored()) joined_[id] = later;
        }
    }

    [[nodiscard]] HistoryId joined(HistoryId id) const {
        while (joined_.contains(id)) id = joined_.at(id);
        return id;
    }

    void add(const Name& name, HistoryId own) {
        const auto id = joined(own);
        const auto [place, is_new] = places_.try_emplace(id, histories_.size());
        if (is_new) {
            histories_.push_back({lineages_[id], {}});
            histories_.back().lineage.id = id;
        }
        catalog_.aliases_[own] = catalog_.aliases_[id] = id;
        histories_[place->second].names.push_back(name);
    }

    Catalog& catalog_;
    std::vector<HistoryFiles> histories_;      // each with all its branches
    std::map<HistoryId, std::size_t> places_;  // in histories_
    std::map<Name, HistoryId> ids_;
    std::map<HistoryId, Lineage> lineages_;
    std::vector<std::pair<Name, Point>> continuations_;  // logs, each with the point before it
    std::map<HistoryId, HistoryId> joined_;              // the first id is another name of the second
};

Result<Catalog> Catalog::open(Store& store, CatalogOptions options) {
    Catalog catalog(store, options);
    catalog.listing_ = ZABD_TRY(listing_of(store));
    Classifier(catalog).run();
    ZABD_TRY(store.check());
    return catalog;
}

FileTimelines Catalog::timelines_of(const std::vector<Name>& names) const {
    FileTimelines files;
    for (const auto& name : names) {
        const auto read = headers_read_.find(name);
        files.emplace_hint(files.end(), name, read == headers_read_.end() ? Timelines() : read->second);
    }
    return files;
}

void Catalog::add_branches(HistoryFiles history) {
    auto branches = branches_in(timelines_of(history.names));
    if (branches.size() <= 1) return histories_.push_back(std::move(history));
    for (auto& branch : branches) histories_.push_back({history.lineage, std::move(branch.names), branch.id});
}

void Catalog::expect(std::span<const Name> names) const {
    std::vector<std::string> logs;
    for (const auto& name : names)
        if (name.kind == Kind::kLog) logs.push_back(files().at(name));
    store_->expect(logs);
}

Result<FileReader> Catalog::open_file(const Name& name, Store::Part part) const {
    if (options_.awaits_copies) await_copy(*store_, files().at(name));
    auto reader = ZABD_TRY(open_in(*store_, files().at(name), part));
    if (const auto content = Name::of(reader.header()); content != name)
        return failure(ErrorKind::kCorrupt, address_of(name) + ": has the content of " + content.text());
    headers_read_.try_emplace(name, reader.header().timelines);
    if (!reader.header().stale) digests_.try_emplace(name, reader.header().to.digest);
    return reader;
}

Result<Header> Catalog::header(const Name& name) const {
    const auto reader = ZABD_TRY(open_file(name, Store::Part::kHead));
    return reader.header();
}

void Catalog::read_header(const Name& name) const {
    if (!headers_read_.contains(name)) (void)header(name);
}

std::optional<std::int64_t> Catalog::digest_of(const Name& name) const {
    const auto found = digests_.find(name);
    return found == digests_.end() ? std::nullopt : std::optional(found->second);
}

bool Catalog::was_removed(const Name& name) const {
    if (removed_.contains(name)) return true;
    const auto input = store_->get(files().at(name), Store::Part::kHead);
    return !input && !storage::is_damage(input.error()) && is_outdated() && removed_.contains(name);
}

bool Catalog::is_outdated() const {
    if (!store_->traits().only.empty()) return false;
    auto listed = store_->list();
    if (!listed) return false;
    std::map<std::int32_t, Name> last_names;  // of each member
    for (const auto& [name, text] : files()) {
        if (!std::ranges::binary_search(*listed, text)) removed_.insert(name);
        last_names[name.server] = name;
    }
    return !removed_.empty() || std::ranges::any_of(Listing::of(std::move(*listed)).files, [&](const auto& file) {
        return file.first < last_names[file.first.server] && !files().contains(file.first);
    });
}

std::vector<const HistoryFiles*> Catalog::branches_of(HistoryId id) const {
    std::vector<const HistoryFiles*> branches;
    const auto alias = aliases_.find(id);
    for (const auto& history : histories_)
        if (alias != aliases_.end() && history.lineage.id == alias->second) branches.push_back(&history);
    return branches;
}

std::vector<const HistoryFiles*> Catalog::branches_with(const Name& name) const {
    std::vector<const HistoryFiles*> branches;
    for (const auto& history : histories_)
        if (std::ranges::binary_search(history.names, name)) branches.push_back(&history);
    return branches;
}

/// A timeline means the branch with its last file. So a branch's id stays valid when further timelines follow.
const HistoryFiles* Catalog::find(HistoryId id) const {
    if (id == HistoryId::kNone) return nullptr;
    auto branches = branches_of(id);
    for (const auto& [name, timelines] : headers_read_ | std::views::reverse) {
        if (!branches.empty()) break;
        if (zab::writer_of(timelines, name.zxid) == static_cast<TimelineId>(id)) branches = branches_with(name);
    }
    return branches.size() == 1 ? branches.front() : nullptr;
}

const HistoryFiles* Catalog::parent_of(const HistoryFiles& child) const {
    const auto& lineage = child.lineage;
    if (!lineage.restored()) return nullptr;
    const auto id = id_or_synthetic({.id = lineage.parent}, lineage.branched_at);
    const auto* parent = find(id);
    if (const auto branches = branches_of(id); branches.size() > 1) {  // any will do, if they forked later
        const auto& names = branches.front()->names;
        const auto file = std::ranges::lower_bound(names, lineage.branched_at, {}, &Name::zxid);
        if (file != names.end() && branches_with(*file) == branches) parent = branches.front();
    }
    // Requiring the parent to begin earlier rules out cycles, whatever the files contain.
    return parent != nullptr && parent->names.front() < child.names.front() ? parent : nullptr;
}

std::optional<HistoryFiles> Catalog::files_of(const Lineage& lineage, const Branch& own) const {
    const auto id = id_or_synthetic(lineage, own.last);
    // The server may be on a branch that has no file yet.
    const bool forked = std::ranges::any_of(headers_read(id), [&](const auto& file) {
        return zab::compare(own, committed_branch(file.second, file.first.zxid)) == zab::Relation::kForked;
    });
    const auto branches = branches_of(id);
    FileTimelines files;
    for (const auto* branch : branches) {
        if (forked) expect(branch->names);
        for (const auto& name : branch->names)
            if (forked) read_header(name);
        files.merge(timelines_of(branch->names));
    }
    auto names = included_in(own, files);
    if (names.empty()) return std::nullopt;
    return HistoryFiles{branches.front()->lineage, std::move(names)};
}

FileTimelines Catalog::headers_read(HistoryId id) const {
    FileTimelines files;
    for (const auto* branch : branches_of(id))
        for (const auto& file : headers_read_)
            if (std::ranges::binary_search(branch->names, file.first)) files.insert(file);
    return files;
}

bool Catalog::has_seen_fork() const {
    return std::ranges::any_of(histories_, [this](const HistoryFiles& history) {
        return branches_in(headers_read(history.lineage.id)).size() > 1;
    });
}

Result<void> LiveArchive::attempt(const std::function<bool(const Catalog&)>& work) const {
    constexpr int kFailuresMax = 5;
    auto reading = options;
    for (int failures = 0;;) {
        const auto catalog = ZABD_TRY(Catalog::open(store, reading));
        const auto needs_all_headers = [&] {
            return !reading.all_headers &&
                   (catalog.has_seen_fork() || (wanted && catalog.branches_of(*wanted).empty()));
        };
        const bool succeeded = !needs_all_headers() && work(catalog);
        ZABD_TRY(store.check());
        if (needs_all_headers()) {
            reading.all_headers = true;
        } else if (succeeded || ++failures == kFailuresMax || !catalog.is_outdated()) {
            return {};
        }
    }
}

}  // namespace zabd::backup
