#include "storage/backup/verify.hpp"

#include "base/text.hpp"
#include "storage/backup/catalog.hpp"
#include "storage/backup/replay.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <sstream>

namespace zabd::backup {
namespace {

/// The digests that the members of one history had at the ends of their files.
class Digests {
public:
    Digests(const Catalog& catalog, const HistoryFiles& history, VerifyReport& report) : report_(report) {
        for (const auto& name : history.names)
            if (const auto digest = catalog.digest_of(name))
                stated_[name.zxid][name.server] = static_cast<std::uint64_t>(*digest);
    }

    /// `digest`: that the files of `server` lead to.
    void compare(std::int32_t server, Zxid zxid, std::uint64_t digest) {
        const auto found = stated_.find(zxid);
        if (found == stated_.end()) return;
        for (const auto& [other, stated] : found->second) {
            if (other == server || stated == digest || !reported_.insert(std::minmax(server, other)).second) continue;
            report_.problems.push_back(
                fmt::format("the trees of server={} and server={} differ at zxid={}: {:x} and {:x}", server, other,
                            hex(zxid), digest, stated));
        }
    }

private:
    VerifyReport& report_;
    std::map<Zxid, std::map<std::int32_t, std::uint64_t>> stated_;
    std::set<std::pair<std::int32_t, std::int32_t>> reported_;
};

/// Verifies the files of one member in one history.
class Verification {
public:
    Verification(const Catalog& catalog, std::int32_t server, Digests& digests, VerifyReport& report)
        : catalog_(catalog), server_(server), digests_(digests), report_(report) {}

    /// Returns the spans.
    std::vector<Span> run(std::vector<Name> names) {
        // The log that leads to a base comes before that base.
        std::ranges::stable_sort(names, {},
                                 [](const Name& name) { return std::pair(name.zxid, name.kind == Kind::kBase); });
        const auto first_base = std::ranges::find(names, Kind::kBase, &Name::kind);
        if (first_base == names.end())
            report_.problems.push_back(catalog_.address_of(names.front()) + ": no base backup precedes it");
        else if (names.front().zxid < first_base->zxid)
            report_.notes.push_back(fmt::format("the logs before {} no longer have a base backup", first_base->text()));
        catalog_.expect(names);
        for (const auto& name : names) {
            auto read = name.kind == Kind::kBase ? add_base(name) : add_log(name);
            if (read) continue;
            if (catalog_.was_removed(name)) {
                spans_.clear();  // retention removes the oldest first
            } else {
                report_.problems.push_back(std::move(read.error().where));
            }
            at_.reset();
        }
        if (spans_.empty() && first_base != names.end() && catalog_.was_removed(*first_base))
            report_.problems.push_back(
                fmt::format("the files of server={} were removed while they were read", server_));
        return std::move(spans_);
    }

private:
    Result<void> add_base(const Name& name) {
        if (auto intact = read_only(name); !intact) {  // the logs may lead past it
            if (catalog_.was_removed(name)) return intact;
            report_.problems.push_back(std::move(intact.error().where));
            return {};
        }
        ZABD_TRY(replay_.read(catalog_, name));
        if (replay_.header().stale) report_.notes.push_back(stale_text(replay_.header()));
        if (at_ != name.zxid) spans_.push_back({.first = name});
        ++spans_.back().bases;
        extend_span(name);
        return {};
    }

    Result<void> add_log(const Name& name) {
        const auto header = ZABD_TRY(catalog_.header(name));
        const auto from = header.from;
        if (at_ && from.zxid > *at_) {
            if (from.zxid == name.zxid) return read_only(name);  // its base follows, after a gap
            return failure(ErrorKind::kCorrupt,
                           fmt::format("{}: the file before it is missing, which ends with {}",
                                       catalog_.address_of(name), recovery_point_text(from.zxid, from.time_ms)));
        }
        if (!at_) return read_only(name);
        ZABD_TRY(replay_.read(catalog_, name));
        ++spans_.back().logs;
        extend_span(name);
        return {};
    }

    [[nodiscard]] Result<void> read_only(const Name& name) const {
        auto reader = catalog_.reader(name);
        return reader ? reader->read({}) : std::unexpected(reader.error());
    }

    void compare_digest() { digests_.compare(server_, replay_.zxid_seen(), replay_.state().state().tree.digest()); }

    void extend_span(const Name& name) {
        compare_digest();
        at_ = name.zxid;
        auto& span = spans_.back();
        span.last = std::max(span.last, name);
        span.of_archive = span.of_archive || name.kind == Kind::kLog || replay_.header().of_archive;
        span.nodes = replay_.state().state().tree.node_count();
        span.digest = replay_.state().state().tree.digest();
        span.sessions = replay_.state().sessions().size();
        span.members = replay_.header().members;
    }

    const Catalog& catalog_;
    const std::int32_t server_;
    Digests& digests_;
    VerifyReport& report_;
    Replay replay_{{.transaction = [this](const Transaction&) {
        compare_digest();
        return true;
    }}};
    std::optional<Zxid> at_;  // of replay_, and the end of the last span. nullopt: no base leads to the next log
    std::vector<Span> spans_;
};

/// A gap before a member's first file is only a note, because retention never removes the older files of a stopped
/// member. The same holds for a gap after files from before a fork, which are kept for the other branch.
void report_gaps(const Catalog& catalog, std::vector<Span> spans, VerifyReport& report) {
    std::ranges::sort(spans, {}, &Span::first);
    Name covered_until;
    std::set<std::int32_t> archiving;  // members
    for (const auto& span : spans) {
        if (!archiving.empty() && span.of_archive && span.first.zxid > covered_until.zxid)
            (archiving.contains(span.first.server) && catalog.branches_with(covered_until).size() == 1 ? report.problems
                                                                                                       : report.notes)
                .push_back(fmt::format("a gap: no file has the states between {} and {}",
                                       recovery_point_text(covered_until.zxid, covered_until.time_ms),
                                       recovery_point_text(span.first.zxid, span.first.time_ms)));
        covered_until = std::max(covered_until, span.last);
        if (span.of_archive) archiving.insert(span.first.server);
    }
}

void verify_history(const Catalog& catalog, const HistoryFiles& history, VerifyReport& report) {
    std::map<std::int32_t, std::vector<Name>> by_server;
    for (const auto& name : history.names) by_server[name.server].push_back(name);
    Digests digests(catalog, history, report);
    std::vector<Span> spans;
    for (auto& [server, names] : by_server)
        std::ranges::move(Verification(catalog, server, digests, report).run(std::move(names)),
                          std::back_inserter(spans));
    report_gaps(catalog, spans, report);
    for (auto& span : spans) span.history = history.text();
    std::ranges::move(spans, std::back_inserter(report.spans));
}

/// Checks the files with the highest zxid. A timestamp in the future comes from a wrong clock, and is ignored.
void check_freshness(const HistoryChain& chain, const VerifyOptions& options, Millis age_max, VerifyReport& report) {
    constexpr std::int64_t kAheadMaxMs = 60'000;
    const auto now_ms = std::to_underlying(options.now);
    const auto& last = chain.names().back();
    const auto is_fresh = [&](const Name& name) {
        return name.zxid == last.zxid && name.time_ms >= now_ms - age_max.count() &&
               name.time_ms <= now_ms + kAheadMaxMs;
    };
    if (std::ranges::any_of(chain.names(), is_fresh)) return;
    report.problems.push_back(fmt::format("history={} is not fresh: it ends with {}, and it is {} now",
                                          history_text(chain.histories().front()->id()),
                                          recovery_point_text(last.zxid, last.time_ms), time_text(now_ms)));
}

/// Removes duplicates, which arise because files from before a fork are verified once for each branch.
void drop_repetitions(std::vector<std::string>& lines) {
    std::set<std::string> seen;
    std::erase_if(lines, [&](const std::string& line) { return !seen.insert(line).second; });
}

Result<VerifyReport> verify_catalog(const Catalog& catalog, const VerifyOptions& options) {
    const auto chain = HistoryChain::choose(catalog, options.history, {});
    if (!chain && options.history) return std::unexpected(chain.error());
    VerifyReport report;
    report.notes = catalog.listing().notes();
    if (const auto why = catalog.listing().why_incomplete()) report.problems.push_back(*why);
    if (!chain)
        report.notes.emplace_back(
            "there are several histories, so a restore needs --history, unless --config finds the newest");
    const auto end_ms = [](const HistoryFiles& history) { return history.names.back().time_ms; };
    if (options.fresher_than)
        check_freshness(
            chain ? *chain : HistoryChain(catalog, *std::ranges::max_element(catalog.histories(), {}, end_ms)), options,
            *options.fresher_than, report);
    for (const auto& history : catalog.histories()) {
        if (options.history && std::ranges::count(chain->histories(), &history) == 0) continue;
        if (history.forked())
            (options.history ? report.notes : report.problems).push_back(fork_text(catalog, history.lineage.id));
        verify_history(catalog, history, report);
    }
    drop_repetitions(report.notes);
    drop_repetitions(report.problems);
    return report;
}

}  // namespace

Result<VerifyReport> verify(Store& store, const VerifyOptions& options) {
    const LiveArchive archive{store, {.all_headers = true, .awaits_copies = true}};
    Result<VerifyReport> report;
    const auto opened = archive.attempt([&](const Catalog& catalog) {
        report = verify_catalog(catalog, options);
        return report && report->problems.empty();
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
            text += "every state from " + recovery_point_text(span.first.zxid, span.first.time_ms) + " to ";
        text += fmt::format("{}\n    server={} bases={} logs={} nodes={} sessions={} digest={:x}\n{}",
                            recovery_point_text(span.last.zxid, span.last.time_ms), span.last.server, span.bases,
                            span.logs, span.nodes, span.sessions, span.digest, members_text(span.members));
    }
    for (const auto& note : report.notes) text += "note: " + note + "\n";
    for (const auto& problem : report.problems) text += "problem: " + problem + "\n";
    return report.problems.empty() ? text + "all files are whole\n" : text;
}

}  // namespace zabd::backup
