#include "storage/backup/history_chain.hpp"

#include "base/text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <set>

namespace zabd::backup {
namespace {

/// The parent has nothing that the child lacks, and has been silent for longer than a test restore takes.
bool replaces(const HistoryFiles& child, const HistoryFiles& parent) {
    constexpr std::int64_t kDayMs = 86'400'000;
    const auto began_ms = child.names.front().time_ms;
    return parent.names.back().zxid <= child.lineage.branched_at &&
           std::ranges::max(parent.names, {}, &Name::time_ms).time_ms < began_ms &&
           child.names.back().time_ms - began_ms >= kDayMs;
}

std::vector<const HistoryFiles*> latest_histories(const Catalog& catalog) {
    std::vector<const HistoryFiles*> latest;
    for (const auto& history : catalog.histories()) {
        latest.push_back(&history);
        if (const auto* parent = catalog.parent_of(history); parent != nullptr && replaces(history, *parent))
            std::erase(latest, parent);
    }
    return latest;
}

std::string name_text(const Name& name) { return recovery_point_text(name.zxid, name.time_ms); }

std::unexpected<Error> ambiguous_history(const Catalog& catalog, std::string_view why) {
    auto text = fmt::format("{}: {}. Choose one with --history:", catalog.place(), why);
    for (const auto& history : catalog.histories())
        text += fmt::format("\n    {} from {} to {}", history.text(), name_text(history.names.front()),
                            name_text(history.names.back()));
    return failure(ErrorKind::kBadConfig, text);
}

}  // namespace

std::string fork_text(const Catalog& catalog, HistoryId id) {
    std::string ids;
    for (const auto* branch : catalog.branches_of(id)) ids += (ids.empty() ? "" : " and ") + history_text(branch->id());
    return fmt::format(
        "history={} has forked into {}, because a data directory was copied, rolled back or started alone",
        history_text(id), ids);
}

std::optional<HistoryId> newest_history(const Catalog& catalog, const RecoveryTarget& target) {
    const auto began_ms = [](const HistoryFiles* history) { return history->names.front().time_ms; };
    std::vector<const HistoryFiles*> begun;
    for (const auto& history : catalog.histories())
        if (began_ms(&history) <= target.time_ms.value_or(INT64_MAX)) begun.push_back(&history);
    if (begun.empty() || target.zxid) return std::nullopt;
    const auto* newest = std::ranges::max(begun, {}, began_ms);
    const auto is_succeeded = [&](const HistoryFiles* other) {
        return std::ranges::max(other->names, {}, &Name::time_ms).time_ms < began_ms(newest) &&
               catalog.parent_of(*newest) != nullptr &&
               (newest->names.back().server != 0 || other->names.back().server == 0);
    };
    std::erase(begun, newest);
    if (newest->forked() || !std::ranges::all_of(begun, is_succeeded)) return std::nullopt;
    return newest->id();
}

HistoryChain::HistoryChain(const Catalog& catalog, const HistoryFiles& history) : catalog_(&catalog) {
    auto end = kZxidUnknown;
    for (const auto* one = &history; one != nullptr; one = catalog.parent_of(*one)) {
        histories_.push_back(one);
        std::set<std::int32_t> beyond;  // members
        for (const auto& name : one->names) {
            if (name.zxid <= end) names_.push_back(name);
            if (name.kind == Kind::kLog && (name.zxid <= end || beyond.insert(name.server).second))
                logs_[name.server].push_back(name);
        }
        end = std::min(end, one->lineage.branched_at);
    }
    std::ranges::sort(names_);
    for (auto& logs : logs_ | std::views::values) std::ranges::sort(logs);
}

Result<HistoryChain> HistoryChain::choose(const Catalog& catalog, std::optional<HistoryId> wanted,
                                          const RecoveryTarget& target) {
    if (wanted) {
        if (const auto* history = catalog.find(*wanted)) return HistoryChain(catalog, *history);
        if (!catalog.branches_of(*wanted).empty()) return ambiguous_history(catalog, fork_text(catalog, *wanted));
        return ambiguous_history(catalog, "has no file of history=" + history_text(*wanted));
    }
    const auto latest = latest_histories(catalog);
    if (latest.size() == 1) return HistoryChain(catalog, *latest.front());
    std::set<const HistoryFiles*> having;
    for (const auto* history : latest)
        if (target.zxid) having.insert(HistoryChain(catalog, *history).history_of(*target.zxid));
    having.erase(nullptr);
    // The other branch may have issued the same zxid without archiving it.
    if (having.size() == 1 && !(*having.begin())->forked()) return HistoryChain(catalog, **having.begin());
    if (const auto branch = std::ranges::find_if(latest, &HistoryFiles::forked); branch != latest.end())
        return ambiguous_history(catalog, fork_text(catalog, (*branch)->lineage.id));
    return ambiguous_history(catalog, "has several histories");
}

const HistoryFiles* HistoryChain::history_of(Zxid zxid) const {
    auto end = names_.back().zxid;
    for (const auto* history : histories_) {
        if (zxid > end) break;
        if (zxid >= history->names.front().zxid) return history;
        end = history->lineage.branched_at;
    }
    return nullptr;
}

std::int64_t HistoryChain::last_time_at(Zxid zxid) const {
    const auto found = std::ranges::equal_range(names_, zxid, {}, &Name::zxid);
    return found.empty() ? 0 : found.back().time_ms;
}

/// The next branch point at or after `zxid`, where the chain leaves a history; kZxidUnknown if there is none.
Zxid HistoryChain::branch_from(Zxid zxid) const {
    auto branch = kZxidUnknown;
    for (const auto* history : histories_)
        if (zxid < history->lineage.first) branch = std::min(branch, history->lineage.branched_at);
    return branch;
}

/// Returns two logs per member, because after a crash the second may begin before the end of the first.
std::vector<Name> HistoryChain::logs_after(Zxid zxid, std::int32_t server_first) const {
    std::vector<Name> found;
    for (const auto& [server, logs] : logs_) {
        const auto first = std::ranges::upper_bound(logs, zxid, {}, &Name::zxid);
        found.insert(server == server_first ? found.begin() : found.end(), first,
                     std::ranges::next(first, 2, logs.end()));
    }
    return found;
}

void HistoryChain::expect(Zxid after, Zxid goal) const {
    const auto first = std::ranges::upper_bound(names_, after, {}, &Name::zxid);
    const auto last = std::ranges::upper_bound(first, names_.end(), goal, {}, &Name::zxid);
    catalog_->expect({first, last});
    // Of the members' copies, one is replayed.
    const auto is_replayed = [&](const Name& name) { return name.server == first->server; };
    catalog_->plan_reading(static_cast<std::size_t>(std::count_if(first, last, is_replayed)));
}

Result<void> HistoryChain::follow(const Reader& reader) const {
    auto expected = reader.goal;
    expect(reader.zxid(), expected);
    for (std::int32_t server = 0; !reader.done();) {
        const auto at = reader.zxid(), branch = branch_from(at);
        if (at >= branch) break;
        std::optional<Error> failed;  // the first log that could have continued
        for (const auto& log : logs_after(at, server)) {
            const auto opened = catalog_->header(log);
            if (opened && opened->from.zxid > at) continue;
            auto outcome = opened ? reader.read(log, branch) : std::unexpected(opened.error());
            // Transactions before a corrupt frame have passed their checksums, so another file can continue from there.
            // An error at the end of a file is final, because the tree is then wrong.
            const bool passable =
                outcome || outcome.error().code == ErrorKind::kIo || storage::is_damage(outcome.error());
            if (!outcome && (!passable || reader.zxid() == log.zxid)) return outcome;
            if (!outcome && !failed) failed = with_remedy(outcome.error(), log, reader.goal);
            server = log.server;
            if (reader.zxid() != at || reader.done()) break;
        }
        if (reader.zxid() == at && !reader.done()) return failed ? std::unexpected(*failed) : Result<void>();
        if (reader.zxid() > expected) expect(at, expected = reader.zxid());
        // The header of a file that was skipped may show a fork.
        const auto end = std::ranges::upper_bound(names_, reader.zxid(), {}, &Name::zxid);
        for (auto name = std::ranges::upper_bound(names_, at, {}, &Name::zxid); name < end; ++name)
            catalog_->read_header(*name);
    }
    return {};
}

Error HistoryChain::gap_error(Zxid from, Zxid target) const {
    const auto next = std::ranges::upper_bound(names_, from, {}, &Name::zxid);
    if (next == names_.end() || next->kind == Kind::kBase || history_of(target) == nullptr)
        return not_covered({.zxid = target});
    return {ErrorKind::kCorrupt, fmt::format("{}: the file before it is missing. The last recoverable state is zxid={}",
                                             catalog_->address_of(*next), hex(from))};
}

Error HistoryChain::with_remedy(Error error, const Name& file, Zxid target) const {
    if (!catalog_->is_cold(file)) return error;
    std::vector<Name> logs;
    if (const auto own = logs_.find(file.server); own != logs_.end()) {
        auto reached = file.zxid;
        for (auto log = std::ranges::upper_bound(own->second, reached, {}, &Name::zxid);
             log != own->second.end() && reached < target; ++log) {
            logs.push_back(*log);
            reached = log->zxid;
        }
    }
    error.where += ". This state needs that file";
    if (!logs.empty())
        error.where +=
            fmt::format(" and the {} logs of server={} from {} to {}: bring back those that are cold", logs.size(),
                        file.server, catalog_->files().at(logs.front()), catalog_->files().at(logs.back()));
    return error;
}

Error HistoryChain::not_covered(const RecoveryTarget& target) const {
    const Name* earlier = nullptr;
    const Name* later = nullptr;
    const Name* base = nullptr;
    for (const auto& name : names_) {
        if (target.zxid ? name.zxid <= *target.zxid : name.time_ms <= target.time_ms) {
            earlier = &name;
            if (name.kind == Kind::kBase) base = &name;
        } else if (!later && name.kind == Kind::kBase) {
            later = &name;
        }
    }
    auto text = fmt::format("{}: does not have the state at {} in history={}", catalog_->place(), target.text(),
                            history_text(histories_.front()->id()));
    if (earlier && (!base || history_of(base->zxid) != history_of(earlier->zxid))) {
        text += ", because the base backup (*.base) that its logs continue is missing";
        earlier = nullptr;
    }
    if (earlier) text += ". The last one before it is " + name_text(*earlier);
    if (later) text += ". The first one after it is " + name_text(*later);
    if (earlier && later && earlier->server != 0 &&
        std::ranges::find(names_ | std::views::reverse, earlier->server, &Name::server)->zxid == earlier->zxid)
        text += fmt::format(". Member {} has archived nothing since: if it runs, use zabctl archive now there",
                            earlier->server);
    return {ErrorKind::kBadConfig, text};
}

}  // namespace zabd::backup
