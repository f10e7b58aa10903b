#include "storage/backup/catalog.hpp"

#include "base/text.hpp"
#include "storage/backup/new_file.hpp"
#include "storage/backup/recovery_target.hpp"
#include "storage/backup/time_crossings.hpp"
#include "storage/backup/vouching.hpp"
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

/// Only the clock relates files of different epochs. False if `later` seems to be of another history.
bool may_follow_file(const Name& earlier, const Name& later) {
    return earlier.zxid.epoch() == later.zxid.epoch() ||
           earlier.time_ms <= later.time_ms + TimeCrossings::kWrongClockMs;
}

class CountedInput final : public storage::Input {
public:
    CountedInput(std::unique_ptr<Input> input, Progress& progress) : input_(std::move(input)), progress_(progress) {}

    Result<std::size_t> read(std::span<char> into) override {
        auto count = input_->read(into);
        progress_.bytes += count.value_or(0);
        return count;
    }

private:
    std::unique_ptr<Input> input_;
    Progress& progress_;
};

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
    return failure(ErrorKind::kBadConfig, store.traits().place + ": " +
                                              listing.why_incomplete().value_or(
                                                  "has no file of a backup or an archive" + other +
                                                  ". Check the path or prefix, or give a renamed backup itself"));
}

}  // namespace

HistoryId HistoryFiles::real_id() const { return is_synthetic(lineage.id) ? HistoryId::kNone : id(); }

std::string HistoryFiles::text() const {
    auto text = "history=" + history_text(id());
    if (forked()) text += " (a branch of history=" + history_text(lineage.id) + ")";
    if (is_unreadable) return text + " (its files cannot be read)";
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
        if (catalog_.options_.headers != Headers::kAll) sort_vouched();
        sort_groups();
        // Histories that no restore has begun may have the same zxids, so their bases vouch for each other's files.
        if (std::ranges::count(lineages_ | std::views::values, false, &Lineage::restored) > 1) {
            ids_.clear();
            catalog_.vouched_.clear();
            sort_groups();
        }
        sort_unreadable();
        for (const auto& [log, before] : continuations_) join(log, before);
        join_upgrades();
        for (const auto& [name, id] : ids_) add(name, id);
        for (auto& history : histories_) catalog_.add_branches(std::move(history));
    }

private:
    HistoryId add_header(const Header& header) {
        const auto name = Name::of(header);
        const auto id = id_or_synthetic(header.lineage, name.zxid);
        if (auto& lineage = lineages_[id]; !lineage.restored()) lineage = header.lineage;
        if (name.kind == Kind::kLog) continuations_.emplace_back(name, header.from);
        return ids_read_[name] = id;
    }

    /// None: the header is unreadable.
    HistoryId read_id(const Name& name) {
        if (const auto known = ids_read_.find(name); known != ids_read_.end()) return known->second;
        if (catalog_.unreadable().contains(name)) return HistoryId::kNone;
        const auto header = catalog_.header(name);
        return header ? add_header(*header) : HistoryId::kNone;
    }

    void sort_vouched() {
        std::set<HistoryId> asked;
        for (const auto& name : catalog_.files() | std::views::keys | std::views::reverse) {
            if (name.kind != Kind::kBase || ids_.contains(name)) continue;
            const auto header = catalog_.header(name);
            if (!header) continue;
            const auto id = add_header(*header);
            if (!asked.insert(id).second) continue;
            for (const auto& earlier : vouched_for_by(*header, catalog_.listing()))
                if (!ids_read_.contains(earlier) && ids_.try_emplace(earlier, id).second)
                    catalog_.vouched_.insert(earlier);
        }
    }

    void sort_groups() {
        std::map<std::pair<std::int32_t, Epoch>, std::vector<Name>> groups;
        for (const auto& name : catalog_.files() | std::views::keys)
            if (!ids_.contains(name)) groups[{name.server, name.zxid.epoch()}].push_back(name);
        std::set<Name> ends;
        for (const auto& names : groups | std::views::values) ends.insert({names.front(), names.back()});
        catalog_.expect(std::vector(ends.begin(), ends.end()));
        for (const auto& name : ends) read_id(name);
        for (const auto& names : groups | std::views::values) sort_group(names);
    }

    /// A history's files begin with a base, so none can hide between two logs of another. A branch need not begin with
    /// a base. But it reuses zxids, so its timestamps are out of order with its neighbours'.
    std::set<HistoryId> sample_ids(const std::vector<Name>& names) {
        std::set<HistoryId> found{read_id(names.front()), read_id(names.back())};
        if (found.contains(HistoryId::kNone) && names.size() > 2)
            found.insert({read_id(names[1]), read_id(names.end()[-2])});
        for (std::size_t at = 1; at < names.size(); ++at) {
            if (names[at].kind == Kind::kBase) found.insert(read_id(names[at]));
            if (names[at].time_ms < names[at - 1].time_ms) found.insert({read_id(names[at - 1]), read_id(names[at])});
        }
        found.erase(HistoryId::kNone);
        return found;
    }

    void sort_group(const std::vector<Name>& names) {
        if (catalog_.options_.headers != Headers::kAll) {
            const auto found = sample_ids(names);
            if (found.size() == 1)
                for (const auto& name : names) ids_[name] = *found.begin();
            if (found.size() <= 1) return;
        }
        catalog_.expect(names);
        for (const auto& name : names)
            if (const auto id = read_id(name); id != HistoryId::kNone) ids_[name] = id;
    }

    void sort_unreadable() {
        std::map<Name, HistoryId> guesses;
        for (const auto& name : catalog_.files() | std::views::keys)
            if (!ids_.contains(name)) guesses[name] = guess_id(name);
        ids_.merge(guesses);
    }

    /// Prefers the history of the preceding file, so that the states of an unreadable end are reported as missing.
    [[nodiscard]] HistoryId guess_id(const Name& name) const {
        const auto next = ids_.upper_bound(name);
        const auto later = next == ids_.end() ? Lineage() : lineages_.at(next->second);
        if (later.restored() && name.zxid >= later.first) return next->second;
        const auto other = id_or_synthetic({}, name.zxid);
        if (next != ids_.begin())
            return may_follow_file(std::prev(next)->first, name) ? std::prev(next)->second : other;
        if (later.restored()) return id_or_synthetic({.id = later.parent}, later.branched_at);
        return next != ids_.end() && may_follow_file(name, next->first) ? next->second : other;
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
            histories_.push_back({.lineage = lineages_[id], .names = {}, .is_unreadable = true});
            histories_.back().lineage.id = id;
        }
        catalog_.aliases_[own] = catalog_.aliases_[id] = id;
        auto& history = histories_[place->second];
        history.names.push_back(name);
        history.is_unreadable = history.is_unreadable && !ids_read_.contains(name);
    }

    Catalog& catalog_;
    std::vector<HistoryFiles> histories_;      // each with all its branches
    std::map<HistoryId, std::size_t> places_;  // in histories_
    std::map<Name, HistoryId> ids_read_;
    std::map<Name, HistoryId> ids_;  // read or guessed
    std::map<HistoryId, Lineage> lineages_;
    std::vector<std::pair<Name, Point>> continuations_;  // logs, each with the point before it
    std::map<HistoryId, HistoryId> joined_;              // the first id is another name of the second
};

Result<Catalog> Catalog::open(Store& store, CatalogOptions options) {
    Catalog catalog(store, options);
    if (options.progress != nullptr) options.progress->step = Progress::Step::kListing;
    catalog.listing_ = ZABD_TRY(listing_of(store));
    if (options.progress != nullptr) options.progress->step = Progress::Step::kReading;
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
        if (name.kind == Kind::kLog && !small_files_.contains(name)) logs.push_back(files().at(name));
    store_->expect(logs);
}

void Catalog::plan_reading(std::size_t files) const {
    if (options_.progress != nullptr) options_.progress->plan(files);
}

/// Most logs are smaller than a head, and are read right after their headers. So a remote one is not fetched again.
Result<std::unique_ptr<storage::Input>> Catalog::input_of(const Name& name, Store::Part part) const {
    constexpr std::size_t kSmallFilesMax = 64;
    if (const auto small = small_files_.find(name); small != small_files_.end())
        return storage::input_of(small->second);
    const auto& text = files().at(name);
    if (options_.awaits_copies) await_copy(*store_, text);
    auto input = ZABD_TRY(store_->get(text, part));
    if (auto* progress = options_.progress) input = std::make_unique<CountedInput>(std::move(input), *progress);
    if (part == Store::Part::kWhole || store_->traits().in_place) return input;
    const auto head = std::make_shared<std::string>();
    ZABD_TRY(input->read_up_to(Store::kHeadBytes, *head));
    if (head->size() == Store::kHeadBytes) return storage::input_of(head, std::move(input));
    if (small_files_.size() == kSmallFilesMax) small_files_.erase(small_files_.begin());
    return storage::input_of(small_files_[name] = head);
}

Result<FileReader> Catalog::open_file(const Name& name, Store::Part part) const {
    const auto failed = unreadable_.find(name);
    if (failed != unreadable_.end() && is_withheld(name)) return std::unexpected(failed->second);
    if (options_.progress != nullptr && part == Store::Part::kWhole) ++options_.progress->files;
    auto input = input_of(name, part);
    auto reader = input ? FileReader::open(std::move(*input), address_of(name)) : std::unexpected(input.error());
    if (reader && Name::of(reader->header()) != name)
        reader = failure(ErrorKind::kCorrupt,
                         address_of(name) + ": has the content of " + Name::of(reader->header()).text());
    if (reader) {
        unreadable_.erase(name);
        remember(reader->header());
    } else {
        unreadable_.insert_or_assign(name, reader.error());
    }
    return reader;
}

void Catalog::remember(const Header& header) const {
    const auto name = Name::of(header);
    if (!headers_read_.try_emplace(name, header.timelines).second) return;
    beginnings_.emplace(name, header.from);
    if (histories_.empty() || header.lineage.id == HistoryId::kNone) return;
    has_misplaced_file_ =
        has_misplaced_file_ || std::ranges::none_of(branches_of(header.lineage.id), [&](auto* branch) {
            return std::ranges::binary_search(branch->names, name);
        });
}

Result<Header> Catalog::header(const Name& name) const {
    const auto reader = ZABD_TRY(open_file(name, Store::Part::kHead));
    return reader.header();
}

bool Catalog::read_header(const Name& name) const {
    return headers_read_.contains(name) || (!unreadable_.contains(name) && header(name));
}

bool Catalog::continues(const Name& log, const Name& file) const {
    return read_header(log) && Name::of(beginnings_.at(log), log.server, file.kind) == file;
}

bool Catalog::is_cold(const Name& name) const {
    return !read_header(name) && store_->obstacle_of(files().at(name)) == Obstacle::kCold;
}

bool Catalog::is_withheld(const Name& name) const {
    return !read_header(name) && withholds(store_->obstacle_of(files().at(name)));
}

ObjectInfo Catalog::info_of(const Name& name) const { return store_->info_of(files().at(name)).value_or(ObjectInfo()); }

bool Catalog::is_stored(const Name& name) const {
    const auto listed = files().find(name);
    const auto text = listed == files().end() ? stored_name(name, store_->traits()) : listed->second;
    const auto input = store_->get(text, Store::Part::kHead);
    return input || withholds(store_->obstacle_of(text)) || storage::is_damage(input.error());
}

bool Catalog::was_removed(const Name& name, const Error& error) const {
    if (storage::is_damage(error) || withholds(store_->obstacle_of(files().at(name)))) return false;
    return removed_.contains(name) || (is_outdated() && removed_.contains(name));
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
            return reading.headers == Headers::kFew && (catalog.has_seen_fork() || catalog.has_misplaced_file() ||
                                                        (wanted && catalog.branches_of(*wanted).empty()));
        };
        const bool succeeded = !needs_all_headers() && work(catalog);
        ZABD_TRY(store.check());
        if (needs_all_headers()) {
            reading.headers = Headers::kAll;
        } else if (succeeded || ++failures == kFailuresMax || !catalog.is_outdated()) {
            return {};
        }
    }
}

}  // namespace zabd::backup
