#include "storage/backup/verify.hpp"

#include "base/text.hpp"
#include "storage/backup/catalog.hpp"
#include "storage/backup/replay.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <span>
#include <sstream>

namespace zabd::backup {
namespace {

/// One check of a catalog: decides which files are read, and collects what they show.
class Audit {
public:
    Audit(const Catalog& catalog, const VerifyOptions& options) : catalog_(catalog) {
        if (options.regular) plan_.emplace(catalog, *options.regular);
    }

    [[nodiscard]] const Catalog& catalog() const { return catalog_; }
    [[nodiscard]] bool is_full() const { return !plan_; }
    [[nodiscard]] bool is_due(const Name& name) const {
        return !plan_ || plan_->state_of(name) == ReadingPlan::State::kDue || catalog_.unreadable().contains(name) ||
               (catalog_.info_of(name).is_cold && is_needed(name));
    }
    /// Whether a newer listing may give another result.
    [[nodiscard]] bool saw_change() const { return saw_change_; }

    /// The newest state needs this history's files from its last base on.
    void set_newest(const HistoryFiles& history) {
        const auto base = std::ranges::find(history.names | std::views::reverse, Kind::kBase, &Name::kind);
        needed_ = {base.base() == history.names.begin() ? history.names.begin() : std::prev(base.base()),
                   history.names.end()};
    }
    void note(std::string text) { report_.notes.push_back(std::move(text)); }
    void problem(std::string text) { report_.problems.push_back(std::move(text)); }
    void on_change() { saw_change_ = true; }
    /// A listing shows a false gap if retention has run meanwhile, which takes the `base` before the gap first, or if
    /// the `log` has come late. Two requests tell, where another listing may take hundreds.
    void confirm_gap(const Name& base, const Name& log) {
        saw_change_ =
            saw_change_ || !catalog_.is_stored(base) || (!catalog_.files().contains(log) && catalog_.is_stored(log));
    }
    void add(Span span) { report_.spans.push_back(std::move(span)); }

    void on_skipped(const Name& name) { skipped_.insert(name); }
    void on_intact(const Name& name) { intact_.insert(name); }
    /// True if the file is merely out of reach, so that the listing may stand in for it.
    bool excuse(const Name& name, const Error& error) {
        const bool is_withheld = catalog_.is_cold(name) || (plan_ && catalog_.is_withheld(name));
        if (!is_withheld || is_needed(name)) return false;
        withheld_.emplace(name, error.where);
        return true;
    }

    VerifyReport finish() {
        if (!withheld_.empty())
            note(fmt::format("files that are out of reach, and that the newest state does not need: {}. The last is {}",
                             withheld_.size(), withheld_.rbegin()->second));
        report_.files_read = intact_.size();
        report_.files_unread = withheld_.size();
        for (const auto& name : skipped_)
            ++(plan_->state_of(name) == ReadingPlan::State::kRead ? report_.files_read_earlier : report_.files_unread);
        if (const auto lost = plan_ ? plan_->lost_end_ms() : std::nullopt)
            problem(fmt::format("the newest files are gone: an earlier check saw files up to {}", time_text(*lost)));
        if (plan_) save_record();
        drop_repetitions(report_.notes);
        drop_repetitions(report_.problems);
        return std::move(report_);
    }

private:
    [[nodiscard]] bool is_needed(const Name& name) const { return std::ranges::binary_search(needed_, name); }

    /// They arise because files from before a fork are verified once for each branch.
    static void drop_repetitions(std::vector<std::string>& lines) {
        std::set<std::string> seen;
        std::erase_if(lines, [&](const std::string& line) { return !seen.insert(line).second; });
    }

    /// What shows a problem stays due, so that the next run reports it too.
    void save_record() {
        for (const auto& name : intact_) plan_->set(name, ReadingPlan::State::kRead);
        for (const auto& name : withheld_ | std::views::keys) plan_->set(name, ReadingPlan::State::kPassedOver);
        plan_->save();
        if (const auto& why = plan_->why_no_record(); !why.empty())
            note("each run reads only a sample, because no record can be kept: " + why);
    }

    const Catalog& catalog_;
    std::optional<ReadingPlan> plan_;
    std::span<const Name> needed_;
    std::set<Name> intact_;
    std::set<Name> skipped_;
    std::map<Name, std::string> withheld_;
    VerifyReport report_;
    bool saw_change_ = false;
};

/// The digests that the members of one history had at the ends of their files.
class Digests {
public:
    explicit Digests(Audit& audit) : audit_(audit) {}

    void add(const Header& header) {
        if (header.stale) return;
        const auto digest = static_cast<std::uint64_t>(header.to.digest);
        stated_[header.to.zxid][header.server] = digest;
        compare(header.server, header.to.zxid, digest);
    }

    /// `digest`: that the files of `server` lead to.
    void compare(std::int32_t server, Zxid zxid, std::uint64_t digest) {
        const auto found = stated_.find(zxid);
        if (found == stated_.end()) return;
        for (const auto& [other, stated] : found->second) {
            if (other == server || stated == digest || !reported_.emplace(other, server).second) continue;
            audit_.problem(fmt::format("the trees of server={} and server={} differ at zxid={}: {:x} and {:x}", other,
                                       server, hex(zxid), stated, digest));
        }
    }

private:
    Audit& audit_;
    std::map<Zxid, std::map<std::int32_t, std::uint64_t>> stated_;
    std::set<std::pair<std::int32_t, std::int32_t>> reported_;
};

/// Verifies the files of one member in one history.
class Verification {
public:
    Verification(Audit& audit, std::int32_t server, Digests& digests)
        : audit_(audit), catalog_(audit.catalog()), server_(server), digests_(digests) {}

    /// Returns the spans.
    std::vector<Span> run(std::vector<Name> names) {
        // The log that leads to a base comes before that base.
        std::ranges::stable_sort(names, {},
                                 [](const Name& name) { return std::pair(name.zxid, name.kind == Kind::kBase); });
        const auto first_base = std::ranges::find(names, Kind::kBase, &Name::kind);
        if (first_base == names.end())
            audit_.problem(catalog_.address_of(names.front()) + ": no base backup precedes it");
        else if (names.front().zxid < first_base->zxid)
            audit_.note(fmt::format("the logs before {} no longer have a base backup", first_base->text()));
        std::vector<Name> due;
        std::ranges::copy_if(names, std::back_inserter(due), [this](const Name& name) { return audit_.is_due(name); });
        catalog_.expect(due);
        for (const auto& name : names)
            if (name.kind == Kind::kBase && !catalog_.listing().has_log_to(name)) unlinked_.insert(name.zxid);
        for (const auto& name : names) add(name);
        report_failed();
        if (spans_.empty() && was_pruned_)
            audit_.problem(fmt::format("the files of server={} were removed while they were read", server_));
        return std::move(spans_);
    }

private:
    static constexpr std::size_t kReplacedMax = 3;  // logs in a row

    /// A base that no log leads to is a single backup, or follows a gap. Only the logs beside it can tell.
    [[nodiscard]] bool may_show_gap(const Name& log) const {
        if (log.kind != Kind::kLog || !at_) return false;
        return (spans_.size() > 1 && spans_.back().logs == 0) ||
               (unlinked_.contains(log.zxid) && log.zxid != at_ && log.zxid != after_gap_);
    }

    void add(const Name& name) {
        if (name.kind == Kind::kBase) report_failed();
        if (!audit_.is_due(name) && !may_show_gap(name) && failed_.empty()) {
            audit_.on_skipped(name);
            return add_listed(name);
        }
        auto read = add_read(name);
        if (read) return;
        if (audit_.excuse(name, read.error())) {
            report_failed();
            add_listed(name);
        } else if (catalog_.was_removed(name, read.error())) {
            on_pruned();
        } else if (name.kind == Kind::kBase) {  // the logs may lead past it
            audit_.problem(std::move(read.error().where));
        } else {
            failed_.emplace(name, std::move(read.error().where));
            if (!at_ || failed_.size() > kReplacedMax) report_failed();
        }
    }

    /// A server continues a log only when it has read it back. So if `next` begins before the logs that have failed, they
    /// are uploads that never finished. Otherwise they were whole once.
    void judge_failed(const Header& next) {
        if (failed_.empty()) return;
        if (Name::of(next.from, server_, Kind::kLog) >= failed_.begin()->first || next.from.zxid > at_)
            return report_failed();
        for (const auto& [name, why] : std::exchange(failed_, {}))
            audit_.note(catalog_.files().at(name) + " is not used: its upload failed, and a later log replaces it");
    }

    void report_failed() {
        if (failed_.empty()) return;
        for (auto& [name, why] : std::exchange(failed_, {})) audit_.problem(std::move(why));
        at_.reset();
        replay_.reset();
    }

    /// Retention removes the oldest files first.
    void on_pruned() {
        audit_.on_change();
        spans_.clear();
        was_pruned_ = true;
        at_.reset();
        replay_.reset();
    }

    void add_listed(const Name& name) {
        if (name.kind == Kind::kLog || at_ != name.zxid) replay_.reset();
        if (name.kind == Kind::kLog && (!at_ || name.zxid == after_gap_)) return;
        extend_span(name);
        spans_.back().was_read = false;
    }

    Result<void> add_read(const Name& name) {
        auto reader = ZABD_TRY(catalog_.reader(name));
        const auto& header = reader.header();
        const bool is_base = name.kind == Kind::kBase;
        judge_failed(header);
        const bool continues = is_base || (at_ && header.from.zxid <= *at_);
        if (!continues && at_) {
            // An empty log may be sorted before the file that it continues, or before the base after a gap.
            const bool has_base = unlinked_.contains(name.zxid) || is_listed(header.to, Kind::kBase);
            if (header.from.zxid != name.zxid || !(has_base || is_listed(header.from, Kind::kLog)))
                return missing_before(header);
            if (has_base) after_gap_ = name.zxid;
        }
        if (is_base && audit_.is_full()) begin_replay();
        auto read = continues && replay_ ? replay_->read(reader, catalog_.address_of(name)) : reader.read({});
        if (!read) {
            replay_.reset();
            return read;
        }
        if (continues || !at_) audit_.on_intact(name);  // else the next run must see the gap too
        digests_.add(header);
        if (header.stale) audit_.note(stale_text(header));
        if (!continues) return {};
        if (!is_base) join_spans(header.from.zxid);
        extend_span(name);
        spans_.back().of_archive = spans_.back().of_archive || header.of_archive;
        spans_.back().members = header.members;
        return {};
    }

    [[nodiscard]] bool is_listed(const Point& end, Kind kind) const {
        return catalog_.files().contains(Name::of(end, server_, kind));
    }

    std::unexpected<Error> missing_before(const Header& header) {
        audit_.confirm_gap(spans_.back().first, Name::of(header.from, server_, Kind::kLog));
        at_.reset();
        replay_.reset();
        return failure(ErrorKind::kCorrupt, fmt::format("{}: the file before it is missing, which ends with {}",
                                                        catalog_.address_of(Name::of(header)),
                                                        recovery_point_text(header.from.zxid, header.from.time_ms)));
    }

    void begin_replay() {
        replay_.emplace(Replay::Filter{.transaction = [this](const Transaction&) {
            digests_.compare(server_, replay_->zxid_seen(), replay_->state().state().tree.digest());
            return true;
        }});
    }

    /// A single backup begins a span, until a log shows that it lies within an archive.
    void join_spans(Zxid from) {
        while (spans_.size() > 1 && spans_.back().logs == 0 && from <= spans_.end()[-2].last.zxid) {
            const auto single = std::move(spans_.back());
            spans_.pop_back();
            spans_.back().bases += single.bases;
            spans_.back().was_read = spans_.back().was_read && single.was_read;
        }
    }

    void extend_span(const Name& name) {
        if (name.kind == Kind::kBase && at_ != name.zxid) spans_.push_back({.first = name});
        at_ = name.zxid;
        auto& span = spans_.back();
        ++(name.kind == Kind::kBase ? span.bases : span.logs);
        span.last = std::max(span.last, name);
        span.of_archive = span.of_archive || name.kind == Kind::kLog;
        span.tree.reset();
        if (!replay_) return;
        const auto& tree = replay_->state().state().tree;
        span.tree = {tree.node_count(), replay_->state().sessions().size(), tree.digest()};
    }

    Audit& audit_;
    const Catalog& catalog_;
    const std::int32_t server_;
    Digests& digests_;
    std::optional<Zxid> at_;        // the end of the last span. nullopt: no base leads to the next log
    std::optional<Replay> replay_;  // the state at at_, if it is known
    std::vector<Span> spans_;
    std::map<Name, std::string> failed_;  // the last logs, until the next one shows whether they are needed
    std::set<Zxid> unlinked_;             // of the bases that no log leads to
    std::optional<Zxid> after_gap_;       // the logs that end here continue such a base
    bool was_pruned_ = false;
};

/// A gap before a member's first file is only a note, because retention never removes the older files of a stopped
/// member. The same holds for a gap after files from before a fork, which are kept for the other branch, and after cold
/// files, which retention leaves behind.
void report_gaps(std::vector<Span> spans, Audit& audit) {
    std::ranges::sort(spans, {}, &Span::first);
    const auto& catalog = audit.catalog();
    const Span* covered = nullptr;
    std::set<std::int32_t> archiving;  // members
    for (const auto& span : spans) {
        if (!archiving.empty() && span.of_archive && span.first.zxid > covered->last.zxid) {
            auto text = fmt::format("a gap: no file has the states between {} and {}",
                                    recovery_point_text(covered->last.zxid, covered->last.time_ms),
                                    recovery_point_text(span.first.zxid, span.first.time_ms));
            if (archiving.contains(span.first.server) && catalog.branches_with(covered->last).size() == 1 &&
                !catalog.is_cold(covered->last)) {
                audit.confirm_gap(covered->first, log_to(span.first));
                audit.problem(std::move(text));
            } else {
                audit.note(std::move(text));
            }
        }
        if (covered == nullptr || span.last > covered->last) covered = &span;
        if (span.of_archive) archiving.insert(span.first.server);
    }
}

void verify_history(const HistoryFiles& history, Audit& audit) {
    std::map<std::int32_t, std::vector<Name>> by_server;
    for (const auto& name : history.names) by_server[name.server].push_back(name);
    Digests digests(audit);
    std::vector<Span> spans;
    for (auto& [server, names] : by_server)
        std::ranges::move(Verification(audit, server, digests).run(std::move(names)), std::back_inserter(spans));
    report_gaps(spans, audit);
    for (auto& span : spans) {
        span.history = history.text();
        audit.add(std::move(span));
    }
}

/// Checks the files with the highest zxid. A timestamp in the future comes from a wrong clock, and is ignored.
void check_freshness(const HistoryChain& chain, const VerifyOptions& options, Millis age_max, Audit& audit) {
    constexpr std::int64_t kAheadMaxMs = 60'000;
    const auto now_ms = std::to_underlying(options.now);
    const auto& last = chain.names().back();
    const auto is_fresh = [&](const Name& name) {
        return name.zxid == last.zxid && name.time_ms >= now_ms - age_max.count() &&
               name.time_ms <= now_ms + kAheadMaxMs;
    };
    if (std::ranges::any_of(chain.names(), is_fresh)) return;
    audit.problem(fmt::format("history={} is not fresh: it ends with {}, and it is {} now",
                              history_text(chain.histories().front()->id()),
                              recovery_point_text(last.zxid, last.time_ms), time_text(now_ms)));
}

Result<VerifyReport> verify_catalog(const VerifyOptions& options, Audit& audit) {
    const auto& catalog = audit.catalog();
    const auto chosen = HistoryChain::choose(catalog, options.history, {});
    if (!chosen && options.history) return std::unexpected(chosen.error());
    for (auto& note : catalog.listing().notes()) audit.note(std::move(note));
    if (const auto why = catalog.listing().why_incomplete()) audit.problem(*why);
    if (!chosen)
        audit.note("there are several histories, so a restore needs --history, unless --config finds the newest");
    const auto end_ms = [](const HistoryFiles& history) { return history.names.back().time_ms; };
    const auto chain =
        chosen ? *chosen : HistoryChain(catalog, *std::ranges::max_element(catalog.histories(), {}, end_ms));
    audit.set_newest(*chain.histories().front());
    if (options.fresher_than) check_freshness(chain, options, *options.fresher_than, audit);
    const auto is_due = [&](const Name& name) { return audit.is_due(name); };
    catalog.plan_reading(static_cast<std::size_t>(std::ranges::count_if(catalog.files() | std::views::keys, is_due)));
    for (const auto& history : catalog.histories()) {
        if (options.history && std::ranges::count(chain.histories(), &history) == 0) continue;
        if (history.forked() && options.history) audit.note(fork_text(catalog, history.lineage.id));
        if (history.forked() && !options.history) audit.problem(fork_text(catalog, history.lineage.id));
        verify_history(history, audit);
    }
    if (catalog.has_seen_fork() && std::ranges::none_of(catalog.histories(), &HistoryFiles::forked))
        audit.problem("a history has forked. zabd verify --all names its branches");
    return audit.finish();
}

}  // namespace

Result<VerifyReport> verify(Store& store, const VerifyOptions& options) {
    const CatalogOptions reading{.headers = options.regular ? Headers::kFewOnly : Headers::kFew,
                                 .awaits_copies = true,
                                 .progress = options.progress};
    Result<VerifyReport> report;
    const auto opened = LiveArchive{store, reading, options.history}.attempt([&](const Catalog& catalog) {
        Audit audit(catalog, options);
        report = verify_catalog(options, audit);
        return report && (report->problems.empty() || !audit.saw_change());
    });
    if (!opened) return std::unexpected(opened.error());
    return report;
}

std::string stale_text(const Header& header) {
    return Name::of(header).text() +
           " is stale: its member had no quorum, so it may lack acknowledged writes, or have others";
}

std::string members_text(const std::string& members) {
    std::string text;
    std::istringstream lines(members);
    for (std::string line; std::getline(lines, line);) text += "    " + printable(line) + "\n";
    return text;
}

std::string text_of(const VerifyReport& report) {
    std::string text;
    std::string_view history;
    for (const auto& span : report.spans) {
        if (std::exchange(history, span.history) != span.history) text += span.history + "\n";
        if (span.logs != 0)
            text += fmt::format("{} from {} to ", span.was_read ? "every state" : "files",
                                recovery_point_text(span.first.zxid, span.first.time_ms));
        text +=
            fmt::format("{}\n    server={} bases={} logs={}", recovery_point_text(span.last.zxid, span.last.time_ms),
                        span.last.server, span.bases, span.logs);
        if (const auto& tree = span.tree)
            text += fmt::format(" nodes={} sessions={} digest={:x}", tree->nodes, tree->sessions, tree->digest);
        text += "\n" + members_text(span.members);
    }
    for (const auto& note : report.notes) text += "note: " + note + "\n";
    for (const auto& problem : report.problems) text += "problem: " + problem + "\n";
    if (report.files_read_earlier + report.files_unread == 0)
        return report.problems.empty() ? text + "all files are whole\n" : text;
    text += fmt::format("files: {} read now, {} read earlier, {} not read\n", report.files_read,
                        report.files_read_earlier, report.files_unread);
    return report.problems.empty() ? text + "no problem found\n" : text;
}

}  // namespace zabd::backup
