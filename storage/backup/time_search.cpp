#include "storage/backup/time_search.hpp"

#include "base/text.hpp"
#include "storage/backup/time_crossings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

namespace zabd::backup {
namespace {

/// The zxid up to which, judging by the file names, the target time may occur again. For each member that is the file
/// after its last one up to that time, or after a backward step of its clock.
Zxid end_of_ambiguity(const HistoryChain& chain, std::int64_t time_ms) {
    Zxid end;
    std::map<std::int32_t, std::int64_t> last_ms;  // of each member
    for (const auto& name : chain.names()) {
        const auto before_ms =
            std::exchange(last_ms.try_emplace(name.server, name.time_ms).first->second, name.time_ms);
        if (before_ms <= time_ms || name.time_ms <= time_ms || name.time_ms + TimeCrossings::kSkewMs <= before_ms)
            end = name.zxid;
    }
    return end;
}

/// True if every member that reached `zxid` was past it long before `time_ms`, or had not reached it long after.
bool names_contradict(const HistoryChain& chain, Zxid zxid, std::int64_t time_ms) {
    struct Times {
        std::optional<std::int64_t> without;  // of its last file before the zxid
        std::optional<std::int64_t> with;     // of its first file that has the zxid
        std::optional<std::int64_t> beyond;   // of its first file that has a later one
    };
    std::map<std::int32_t, Times> members;
    for (const auto& name : chain.names()) {
        auto& times = members[name.server];
        if (name.zxid < zxid) times.without = name.time_ms;
        if (name.zxid >= zxid && !times.with) times.with = name.time_ms;
        if (name.zxid > zxid && !times.beyond) times.beyond = name.time_ms;
    }
    std::erase_if(members, [](const auto& member) { return !member.second.with; });
    const auto contradicts = [time_ms](const Times& times) {
        return (times.beyond && *times.beyond < time_ms - TimeCrossings::kWrongClockMs) ||
               std::min(times.without, times.with) > time_ms + TimeCrossings::kWrongClockMs;
    };
    return !members.empty() && std::ranges::all_of(members | std::views::values, contradicts);
}

class TimeSearch {
public:
    TimeSearch(std::int64_t time_ms, const HistoryChain* chain, Source* server)
        : time_ms_(time_ms), chain_(chain), server_(server) {}

    Result<Zxid> run() {
        if (server_ != nullptr) present_ = ZABD_TRY(server_->present());
        const auto found = ZABD_TRY(chain_ != nullptr ? search_chain() : read_from(std::nullopt));
        if (found.size() > 1) return ambiguous_time("a clock was set back, so it may be", found);
        if (!found.front()) return std::unexpected(out_of_reach_.value_or(chain_->not_covered({.time_ms = time_ms_})));
        if (chain_ == nullptr || !names_contradict(*chain_, *found.front(), time_ms_)) return *found.front();
        std::optional<Zxid> by_names;
        for (const auto& name : chain_->names())
            if (name.time_ms <= time_ms_) by_names = name.zxid;
        return ambiguous_time("the clocks of the leader and of the archiving members differed, so it may be",
                              {found.front(), by_names});
    }

private:
    using Candidates = std::vector<std::optional<Zxid>>;

    /// Begins before the first file with a later time, and earlier until it has read a transaction that is not later.
    Result<Candidates> search_chain() {
        const auto& names = chain_->names();
        const bool clock_was_ahead =
            present_ && present_->point.time_ms + TimeCrossings::kSkewMs <= names.back().time_ms;
        end_ = clock_was_ahead ? kZxidUnknown : end_of_ambiguity(*chain_, time_ms_);
        auto first = std::ranges::find_if(names, [this](const Name& name) { return name.time_ms > time_ms_; });
        // A member whose clock has stepped back may have archived later transactions under an early time.
        if (first != names.end()) first = std::ranges::lower_bound(names, first->zxid, {}, &Name::zxid);
        for (std::ptrdiff_t back = 1;; back *= 2) {
            first = std::ranges::prev(first, back, names.begin());
            while (first != names.begin() && std::prev(first)->time_ms - first->time_ms >= TimeCrossings::kWrongClockMs)
                --first;
            auto found = read_from(*first);
            if (!found || first->zxid == names.front().zxid || found->front() != first->zxid) return found;
        }
    }

    Result<Candidates> read_from(const std::optional<Name>& first) {
        crossings_ = TimeCrossings(time_ms_);
        add_state(first.value_or(Name{}));
        if (chain_ != nullptr) ZABD_TRY(read_archive());
        if (done()) return crossings_.candidates();
        if (present_ && at_ >= present_->log_begin) {
            ZABD_TRY(read_server(present_->point.zxid));
            crossings_.add_upper_bound(present_->point.time_ms);
            crossings_.add_idle_until(present_->point.time_ms);
        } else {
            if (chain_ != nullptr) crossings_.add_idle_until(chain_->last_time_at(at_));
            if (present_ && !crossings_.passed()) return log_begins_later(present_->log_begin);
        }
        return crossings_.candidates();
    }

    Result<void> read_archive() {
        const auto& names = chain_->names();
        const HistoryChain::Reader reader{.zxid = [this] { return at_; },
                                          .done = [this] { return done(); },
                                          .read = [this](const Name& log, Zxid up_to) { return read_log(log, up_to); },
                                          .goal = end_};
        for (;;) {
            // An unreadable file is a gap here, and an error for whoever needs the file.
            const auto followed = chain_->follow(reader);
            if (!followed && followed.error().code == ErrorKind::kIo && !crossings_.passed())
                out_of_reach_ = followed.error();
            const auto next = std::ranges::upper_bound(names, at_, {}, &Name::zxid);
            if (done() || next == names.end()) return {};
            if (present_ && present_->has_log(at_, next->zxid)) ZABD_TRY(read_server(next->zxid));
            if (at_ == next->zxid) continue;
            crossings_.add_idle_until(chain_->last_time_at(at_));
            add_state(*next);
        }
    }

    Result<void> read_server(Zxid end) {
        return read_server_log(*server_, at_, end, [this](const Transaction& transaction) {
            add(transaction.header);
            return true;
        });
    }

    Result<void> read_log(const Name& log, Zxid up_to) {
        auto reader = ZABD_TRY(chain_->catalog().reader(log));
        auto read = reader.read({.on_transaction = [&](const Transaction& transaction) -> Result<void> {
            if (transaction.header.zxid > at_ && transaction.header.zxid <= up_to) add(transaction.header);
            return {};
        }});
        for (const auto& name : std::ranges::equal_range(chain_->names(), at_, {}, &Name::zxid))
            crossings_.add_upper_bound(name.time_ms);
        return read;
    }

    void add_state(const Name& name) { crossings_.add_state(at_ = name.zxid, name.time_ms); }
    void add(const wire::TxnHeader& header) { crossings_.add_transaction(at_ = header.zxid, header.time_ms); }
    [[nodiscard]] bool done() const { return at_ >= end_ && crossings_.passed(); }

    [[nodiscard]] std::unexpected<Error> ambiguous_time(std::string_view why, const Candidates& candidates) const {
        constexpr std::size_t kNamedMax = 10;
        std::string list;
        for (const auto& zxid : candidates | std::views::take(kNamedMax))
            list += (list.empty() ? "" : " or ") + (zxid ? hex(*zxid) : "a state that the archive lacks");
        return failure(ErrorKind::kBadConfig, fmt::format("{} is not certain: {} {}. Give a zxid instead of the time",
                                                          time_text(time_ms_), why, list));
    }

    const std::int64_t time_ms_;
    const HistoryChain* chain_;
    Source* server_;
    std::optional<SourceState> present_;
    Zxid end_ = kZxidUnknown;  // the search goes at least up to here
    TimeCrossings crossings_{time_ms_};
    Zxid at_;
    std::optional<Error> out_of_reach_;  // of a log before the target time
};

}  // namespace

Result<Zxid> zxid_at(std::int64_t time_ms, const HistoryChain* chain, Source* server) {
    return TimeSearch(time_ms, chain, server).run();
}

Result<void> read_server_log(Source& server, Zxid after, Zxid end,
                             const std::function<Result<bool>(const Transaction&)>& visit) {
    while (after < end) {
        const auto records = ZABD_TRY(server.read_log(after));
        for (const auto& record : records) {
            if (record.zxid > end) return {};
            const auto continues = ZABD_TRY(visit(Transaction::of(record.txn.view()).value()));
            if (!continues) return {};
            after = record.zxid;
        }
    }
    return {};
}

std::unexpected<Error> log_begins_later(Zxid log_begin) {
    return failure(ErrorKind::kBadConfig, "this server's log begins after " + hex(log_begin) +
                                              ", and no archive covers the gap. For point-in-time recovery, set "
                                              "zabd.archive.directory or zabd.archive.store");
}

}  // namespace zabd::backup
