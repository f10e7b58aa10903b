#include "ops/past/changelog.hpp"

#include "base/base64.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "ops/past/change_list.hpp"
#include "ops/past/touches.hpp"
#include "storage/backup/time_search.hpp"
#include "wire/acl_text.hpp"
#include "wire/jute.hpp"
#include "wire/txns.hpp"
#include "znode/acl_rules.hpp"
#include "znode/path.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <map>

namespace zabd::ops::past {
namespace {

using Limit = Changelog::Limit;

/// What the body of each create and setData begins with.
struct PathAndData {
    wire::Text path;
    wire::NullableBuffer data;
    static void fields(auto& self, auto&& visit) { visit(self.path, self.data); }
};

bool is_later(Zxid zxid, std::int64_t time_ms, const backup::RecoveryTarget& target) {
    return target.zxid ? zxid > *target.zxid : target.time_ms && time_ms > *target.time_ms;
}

/// Does not cut inside a character.
std::string_view value_beginning(std::string_view data) {
    auto size = std::min(data.size(), kChangelogValueBytesMax);
    for (int back = 0; back < 3 && size < data.size() && (data[size] & 0xc0) == 0x80; ++back) --size;
    return data.substr(0, size);
}

class ChangelogReader {
public:
    ChangelogReader(const ChangelogQuery& query, const backup::HistoryChain* archive, backup::Source* server)
        : query_(query), archive_(archive), server_(server) {}

    Result<Changelog> run() {
        if (server_ != nullptr) present_ = ZABD_TRY(server_->present());
        choose_begin();
        at_ = log_.zxid_begin;
        if (archive_ != nullptr) ZABD_TRY(read_archive());
        if (present_ && !ended_) {
            skip_to(present_->log_begin);
            ZABD_TRY(backup::read_server_log(*server_, at_, present_->point.zxid, [this](const auto& transaction) {
                add(transaction);
                return !ended_;
            }));
        }
        log_.zxid_end = at_;
        log_.changes = changes_.last(query_.limit);
        log_.changes_total = changes_.total();
        return std::move(log_);
    }

private:
    void begin_after(Zxid zxid, Limit limit) {
        log_.zxid_begin = zxid;
        log_.limited_by = zxid == Zxid{} ? Limit::kNone : limit;
    }

    void choose_begin() {
        if (present_) begin_after(present_->log_begin, Limit::kLog);
        if (archive_ != nullptr) {
            const auto& names = archive_->names();
            if (!present_ || names.front().zxid < present_->log_begin) begin_after(names.front().zxid, Limit::kArchive);
            const bool has_since = query_.since.zxid || query_.since.time_ms;
            // The file in which `since` lies is read whole. So is the one before it, as a member's clock may be behind.
            const auto later = first_file_after(query_.since);
            if (has_since && later > 1) begin_after(names[later - 2].zxid, Limit::kSince);
            if (const auto first = has_since ? 0 : first_file_in_budget(); first > 0)
                begin_after(names[first].zxid, Limit::kBudget);
        }
        if (present_ && query_.since.zxid >= present_->log_begin)
            begin_after(std::min(*query_.since.zxid, present_->point.zxid), Limit::kSince);
    }

    [[nodiscard]] std::size_t first_file_after(const backup::RecoveryTarget& target) const {
        const auto& names = archive_->names();
        const auto is_after = [&](const backup::Name& name) { return is_later(name.zxid, name.time_ms, target); };
        return static_cast<std::size_t>(std::ranges::find_if(names, is_after) - names.begin());
    }

    [[nodiscard]] std::size_t first_file_in_budget() const {
        constexpr std::int64_t kFileCost = 1000;  // in transactions: each file of a bucket takes a request
        const auto& names = archive_->names();
        auto first = std::min(first_file_after(query_.until), names.size() - 1);
        for (auto left = query_.transactions_max; first > 0 && left > 0; --first) {
            const auto before = names[first - 1].zxid, end = names[first].zxid;
            if (before != end)
                left -= kFileCost + end.counter() - (before.epoch() == end.epoch() ? before.counter() : 0);
        }
        return names[first].zxid == names.front().zxid ? 0 : first;
    }

    /// Up to where the server's log begins.
    Result<void> read_archive() {
        const auto goal = present_ ? present_->log_begin : kZxidUnknown;
        const backup::HistoryChain::Reader reader{.zxid = [this] { return at_; },
                                                  .done = [&] { return ended_ || at_ >= goal; },
                                                  .read = std::bind_front(&ChangelogReader::read_file, this),
                                                  .goal = goal};
        const auto& names = archive_->names();
        while (!reader.done()) {
            (void)archive_->follow(reader);  // a corrupt file leaves a gap
            if (server_ != nullptr) ZABD_TRY(server_->pace(0));
            const auto next = std::ranges::upper_bound(names, at_, {}, &backup::Name::zxid);
            if (next == names.end()) break;
            if (!reader.done()) skip_to(std::min(next->zxid, goal));
        }
        return {};
    }

    Result<void> read_file(const backup::Name& name, Zxid up_to) {
        if (server_ != nullptr) ZABD_TRY(server_->pace(0));  // fails if the server is shutting down
        auto file = ZABD_TRY(archive_->catalog().reader(name));
        return file.read({.on_transaction = [&](const backup::Transaction& transaction) -> Result<void> {
            if (transaction.header.zxid > at_ && transaction.header.zxid <= up_to) add(transaction);
            return {};
        }});
    }

    void skip_to(Zxid zxid) {
        if (zxid <= at_) return;
        if (log_.gaps.empty() || log_.gaps.back().second != at_) log_.gaps.emplace_back(at_, zxid);
        log_.gaps.back().second = at_ = zxid;
    }

    void add(const backup::Transaction& transaction) {
        const auto& header = transaction.header;
        const auto& since = query_.since;
        const bool too_early = header.zxid <= query_.earliest ||
                               (since.zxid ? header.zxid <= *since.zxid : header.time_ms < since.time_ms);
        if (too_early && changes_.total() == 0) {
            begin_after(header.zxid, Limit::kSince);
            log_.begin_ms.reset();
            log_.gaps.clear();
        } else if (!log_.begin_ms) {
            log_.begin_ms = header.time_ms;
        }
        ended_ = ended_ || is_later(header.zxid, header.time_ms, query_.until);
        if (ended_) return;
        at_ = header.zxid;

        auto touches = touches_of(transaction);
        std::vector<std::string> unlisted;
        if (touches.unlisted)
            for (const auto& [path, owner] : ephemerals_)
                if (owner == header.session) unlisted.push_back(path);
        for (const auto& path : unlisted) touches.list.push_back({"delete", path});
        for (const auto& touch : touches.list) {
            if (!znode::is_at_or_below(touch.path, query_.path)) continue;
            note_ephemeral(touch, header.session);
            if (!too_early) changes_.add(change_of(header, touch), touches.checked, entries_max());
        }
    }

    void note_ephemeral(const Touch& touch, SessionId session) {
        if (const auto found = ephemerals_.find(touch.path); found != ephemerals_.end() && touch.operation == "delete")
            ephemerals_.erase(found);
        const bool is_plain_create = touch.type == wire::OpCode::kCreate || touch.type == wire::OpCode::kCreate2;
        if (!is_plain_create || ephemerals_.size() >= entries_max()) return;
        if (const auto created = wire::decoded<wire::CreateTxn>(touch.body); created && created->ephemeral)
            ephemerals_.emplace(touch.path, session);
    }

    [[nodiscard]] PastChange change_of(const wire::TxnHeader& header, const Touch& touch) const {
        PastChange change{header.zxid, header.time_ms, header.session, std::string(touch.operation),
                          std::string(touch.path)};
        if (touch.operation == "setACL") {
            change.acl = znode::redacted(wire::decoded<wire::SetAclTxn>(touch.body).value_or(wire::SetAclTxn{}).acl);
        } else if (const auto written = wire::decoded<PathAndData>(touch.body);
                   written && touch.operation != "delete") {
            const auto data = written->data.value_or("");
            change.data_bytes = data.size();
            if (query_.with_values) change.data = value_beginning(data);
        }
        return change;
    }

    [[nodiscard]] std::size_t entries_max() const {
        constexpr std::size_t kEntryBytes = 512;
        return query_.bytes_max / kEntryBytes;
    }

    const ChangelogQuery& query_;
    const backup::HistoryChain* archive_;
    backup::Source* server_;
    std::optional<backup::SourceState> present_;
    Zxid at_;
    bool ended_ = false;  // `until` was passed
    std::map<std::string, SessionId, std::less<>> ephemerals_;
    ChangeList changes_{{.path = query_.path, .grouped = true, .bytes_max = query_.bytes_max}};
    Changelog log_;
};

nlohmann::json changelog_entry_json(const PastChange& change) {
    using nlohmann::json;
    json entry{{"zxid", hex(change.zxid)},       {"time_ms", change.time_ms},
               {"session", hex(change.session)}, {"user", change.user.empty() ? json() : json(change.user)},
               {"operation", change.operation},  {"path", change.path},
               {"nodes", change.nodes}};
    entry["zxid_before"] = hex(Zxid{change.zxid_first.value - 1});
    if (change.data_bytes) entry["bytes"] = *change.data_bytes;
    for (const auto& one : change.acl) entry["acl"].push_back(wire::acl_word(one));
    if (!change.data) return entry;
    const bool is_text = is_utf8(*change.data);
    entry[is_text ? "data" : "data_base64"] = is_text ? *change.data : base64_of(*change.data);
    entry["truncated"] = change.data->size() < change.data_bytes;
    return entry;
}

}  // namespace

Result<Changelog> read_changelog(const ChangelogQuery& query, const backup::HistoryChain* archive,
                                 backup::Source* server) {
    if (!znode::valid_path(query.path))
        return failure(ErrorKind::kBadConfig, printable(query.path) + ": not a valid path");
    return ChangelogReader(query, archive, server).run();
}

nlohmann::json changelog_json(const Changelog& log) {
    using nlohmann::json;
    constexpr const char* kLimitNames[] = {"", "since", "log", "archive", "budget"};
    json body{
        {"changes", json::array()},
        {"changes_total", log.changes_total},
        {"zxid_begin", hex(log.zxid_begin)},
        {"begin_ms", log.begin_ms ? json(*log.begin_ms) : json()},
        {"zxid_end", hex(log.zxid_end)},
        {"limited_by", log.limited_by == Limit::kNone ? json() : json(kLimitNames[std::to_underlying(log.limited_by)])},
        {"gaps", json::array()}};
    for (const auto& change : log.changes) body["changes"].push_back(changelog_entry_json(change));
    for (const auto& [after, up_to] : log.gaps) body["gaps"].push_back({{"after", hex(after)}, {"up_to", hex(up_to)}});
    return body;
}

}  // namespace zabd::ops::past
