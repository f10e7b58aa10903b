#include "storage/backup/archiver.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "storage/backup/forks.hpp"
#include "storage/disk/crc32c.hpp"
#include "wire/jute.hpp"
#include "zab/branches.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

namespace zabd::backup {
namespace {

/// Includes the history id, because a test restore may write into the same directory with the same server id.
std::string unfinished_prefix(const Header& header) {
    return fmt::format("unfinished-{}-{}-{}", header.kind == Kind::kBase ? "base" : "log", header.server,
                       history_text(header.lineage.id));
}

/// Adds the timeline id, because a cloned server has the same history id too.
std::string unfinished_name(const Header& header) {
    const auto writer = zab::writer_of(header.timelines, header.to.zxid);
    return unfinished_prefix(header) + "-" + history_text(static_cast<HistoryId>(writer));
}

}  // namespace

Archiver::Writing::Writing(storage::FileSystem& files, const StoreTraits& store, FileStream source)
    : stream(std::move(source)), file(files, store, unfinished_name(stream.header())) {}

Result<std::optional<Header>> Archiver::Writing::write_piece() {
    const auto piece = ZABD_TRY(stream.next());
    if (piece.empty()) {
        auto header = ZABD_TRY(file.finish());
        return header;
    }
    ZABD_TRY(file.add(piece));
    return std::nullopt;
}

Archiver::Archiver(storage::FileSystem& files, Source& source, ArchiverOptions options, Instant now)
    : files_(files),
      source_(source),
      options_(std::move(options)),
      store_(options_.open_store()->traits()),
      retention_(options_.bases, now),
      position_(Position::read(files_, options_.position_file)) {
    if (position_ && position_->destination != storage::crc32c(options_.destination)) position_.reset();
    if (position_) zxid_saved_ = position_->file.zxid;
    if (!store_.in_place) find_staged();
}

/// Keeps the newest base, and the log that continues the position.
void Archiver::find_staged() {
    const auto names = files_.list(store_.staging).value_or(std::vector<std::string>());
    for (const auto& text : names | std::views::reverse) {
        auto reader = FileReader::open(files_, store_.staging / text);
        if (reader && stored_name(Name::of(reader->header()), store_) == text && reader->read({})) {
            const auto& header = reader->header();
            auto& staged = header.kind == Kind::kBase ? staged_base_ : staged_log_;
            if (!staged && (header.kind == Kind::kBase || (position_ && position_->point() == header.from))) {
                staged = header;
                continue;
            }
        }
        (void)files_.remove(store_.staging / text);
    }
}

/// Removes temporary files that a crash has left. If a clone is still writing one of them, the clone retries. A first
/// base whose position was not saved is continued, because a second one would leave a gap.
void Archiver::resume_after_crash(const SourceState& present) {
    const auto base = unfinished_prefix(present.header(Kind::kBase, {}));
    const auto log = unfinished_prefix(present.header(Kind::kLog, {}));
    std::optional<Name> last;
    for (const auto& text : files_.list(store_.staging).value_or(std::vector<std::string>())) {
        if (text.starts_with(base) || text.starts_with(log)) (void)files_.remove(store_.staging / text);
        if (const auto name = Name::parse(text); name && name->server == present.server) last = std::max(last, name);
    }
    if (position_ || staged_base_ || !last || last->kind != Kind::kBase || last->zxid < present.log_begin) return;
    auto reader = FileReader::open(files_, store_.staging / last->text());
    if (reader && reader->header().of_archive && reader->header().lineage.id == present.lineage.id && reader->read({}))
        staged_base_ = reader->header();
}

Result<void> Archiver::archive_log(Instant now) { return finish_step(write_due_log(now), now); }

Result<void> Archiver::continue_base(Instant now, Pace pace) {
    ZABD_ASSERT(base_is_due());
    if (job_.valid()) return finish_step(collect_job(now), now);
    auto outcome = staged_base_ ? Result<void>() : write_base_piece(now, pace);
    if (!outcome || staged_base_) base_.reset();
    if (staged_base_) {
        job_ = std::async(options_.jobs, [this, name = Name::of(*staged_base_)] { return put(name); });
        if (store_.write_only) job_.wait_for(kCommandAlone);
    }
    return finish_step(std::move(outcome), now);
}

Result<void> Archiver::collect_job(Instant now) {
    if (job_.wait_for(kJobWaitMax) == std::future_status::timeout) return {};
    auto outcome = job_.get();
    if (staged_base_) return after_put(staged_base_, std::move(outcome), now);
    if (!outcome && options_.on_retention_failure) options_.on_retention_failure(outcome.error());
    if (position_ && retention_.missed_base()) {
        begin_timeline(store_.place + " has lost this member's base backups");
        base_due_ = true;
    }
    return {};
}

/// After each call: begins to remove old files if that is due, and tells the server how much of its log is needed.
Result<void> Archiver::finish_step(Result<void> outcome, Instant now) {
    const bool full = !outcome && outcome.error().code == ErrorKind::kNoSpace && store_.in_place;
    const bool is_free = own_ && !store_.write_only && !job_.valid() && !staged_base_;
    if (is_free && (full || (outcome && position_ && retention_due_))) {
        retention_due_ = false;
        job_ = std::async(options_.jobs, [this, own = *own_, newest = position_.value_or(Position{}).file, now] {
            return retention_.apply(*options_.open_store(), own, newest, now);
        });
    }
    const auto for_logs = position_ || staged_base_ ? zxid_saved_ : kZxidUnknown;
    source_.keep_log_after(base_ ? std::min(for_logs, base_->stream.header().from.zxid) : for_logs);
    return outcome;
}

Result<void> Archiver::write_due_log(Instant now) {
    if (staged_log_ && position_ && !store_.write_only) {  // the password may have changed
        if (const auto stored = is_stored(position_->file); !stored) return std::unexpected(stored.error());
    }
    ZABD_TRY(store_log(now));
    const auto present = ZABD_TRY(source_.applied());
    const auto log = present.header(Kind::kLog, {});
    if (!present.serving) {
        const bool has_more = position_ && continues_position(present) && includes_position(present) &&
                              log.to.zxid > position_->file.zxid;
        ZABD_TRY(has_more && present.confirmed ? write_log(log, now) : Result<void>());
        return Source::not_serving();
    }
    if (!own_ && present.lineage.is(Purpose::kDrill)) ZABD_TRY(check_unshared(present.lineage));
    if (!own_) resume_after_crash(present);
    own_ = present;
    ZABD_TRY(check_position(present, now));
    const auto before_start = [&](std::int64_t time_ms, Millis age_max) {
        return now - std::clamp(Millis(log.to.time_ms - time_ms), Millis(0), age_max);
    };
    if (position_ && !log_at_) log_at_ = before_start(position_->file.time_ms, options_.idle_interval);
    // A log under the history's new id also shows that the files before it belong to this history.
    if (position_ && (position_->file.zxid != log.to.zxid || position_->history != log.lineage.id ||
                      now - *log_at_ >= options_.idle_interval)) {
        ZABD_TRY(write_log(log, now));
    }
    const auto interval = options_.bases.base_interval;
    if (position_ && !base_at_) base_at_ = before_start(position_->base_time_ms, interval);
    base_due_ = base_ || !position_ || now - *base_at_ >= interval;
    return {};
}

/// Nobody knows where a command puts its files.
Result<void> Archiver::check_unshared(const Lineage& drill) const {
    if (!store_.write_only && !options_.on_stored) {
        auto names = ZABD_TRY(options_.open_store()->list());
        const auto files = Listing::of(std::move(names)).files;
        if (files.empty() || files.begin()->first.zxid >= drill.first) return {};
    }
    return failure(ErrorKind::kBadConfig,
                   store_.place +
                       ": may be production's archive, and these data are a drill. Give it an empty directory or "
                       "prefix, and no command. If it shall replace production, stop it and run zabd recover");
}

Result<void> Archiver::write_base_piece(Instant now, Pace pace) {
    if (!base_) {
        ZABD_TRY(store_log(now));
        auto stream = ZABD_TRY(FileStream::base(source_, FileStream::Purpose::kArchive));
        base_.emplace(files_, store_, std::move(stream));
        const auto& header = base_->stream.header();
        own_->point = header.to;  // retention counts no file beyond it
        own_->timelines = header.timelines;
        // A log leads exactly to the base, even an empty one: 0.2.0 finds the base by the next log's beginning.
        if (position_ && position_->point() != header.to) ZABD_TRY(write_log(header, now));
    }
    if (pace == Pace::kUnthrottled) base_->stream.disable_throttling();
    staged_base_ = ZABD_TRY(base_->write_piece());
    return {};
}

bool Archiver::continues_position(const SourceState& present) const {
    const auto& [last, digest, base_time_ms, destination, history, timelines] = *position_;
    const auto& lineage = present.lineage;
    const bool may_be_same = history == lineage.id || history == HistoryId::kNone || lineage.id == HistoryId::kNone;
    return last.server == present.server && may_be_same && last.zxid >= lineage.first;
}

bool Archiver::includes_position(const SourceState& present) const {
    return zab::includes(committed_branch(present.timelines, present.point.zxid),
                         committed_branch(position_->timelines, position_->file.zxid));
}

Result<void> Archiver::check_position(const SourceState& present, Instant now) {
    if (!position_) return {};
    const auto last = position_->file;
    if (!continues_position(present)) {
        position_.reset();  // a new history begins with a base, and that is not a gap
    } else if (!includes_position(present)) {
        begin_timeline("this server is behind the archive, or on another branch");
    } else if (!store_.write_only) {
        std::vector needed{last};
        if (last_base_ && now - base_checked_at_ >= options_.idle_interval) {
            needed.push_back(*last_base_);
            base_checked_at_ = now;
        }
        for (const auto& name : needed) {
            const bool stored = ZABD_TRY(is_stored(name));
            if (!stored && position_) begin_timeline(store_.place + " lacks an intact " + name.text());
        }
    }
    return {};
}

/// Also fails if the password has changed, because no restore could read files under two.
Result<bool> Archiver::is_stored(const Name& name) const {
    constexpr std::size_t kOthersTried = 3;
    const auto text = stored_name(name, store_);
    auto store = options_.open_store();
    const auto input = store->get(text, Store::Part::kHead);
    if (input || withholds(store->obstacle_of(text))) return true;
    if (!store->check()) store = options_.open_store();  // it may fail only for this object
    auto names = ZABD_TRY(store->list());                // an outage or a temporarily unmounted volume is not a gap
    auto files = Listing::of(std::move(names)).files;
    if (files.erase(name) == 0) return false;
    if (input.error().code != ErrorKind::kCorrupt) return true;
    std::erase_if(files, [&](const auto& file) { return file.first.server != name.server; });
    for (const auto& other : files | std::views::values | std::views::reverse | std::views::take(kOthersTried))
        if (store->get(other, Store::Part::kHead)) return false;  // so the password is right, and the object corrupt
    return failure(ErrorKind::kIo, input.error().where + ". Set the former password again, or use a new prefix");
}

/// Archives the transactions from the position to `header.to`.
Result<void> Archiver::write_log(Header header, Instant now) {
    header.kind = Kind::kLog;
    header.from = position_->point();
    header.of_archive = true;
    header.timelines = timelines_since(std::move(header.timelines), header.from.zxid);
    if (Name::of(header) == position_->file) return {};  // in the same millisecond
    ZABD_ASSERT(!staged_log_);
    for (Writing log(files_, store_, FileStream(source_, std::move(header))); !staged_log_;) {
        auto written = log.write_piece();
        if (!written && written.error().code == ErrorKind::kCorrupt) {
            begin_timeline(written.error().where);
            return {};
        }
        staged_log_ = ZABD_TRY(std::move(written));
    }
    return store_log(now);
}

Result<void> Archiver::store_log(Instant now) {
    return staged_log_ ? after_put(staged_log_, put(Name::of(*staged_log_)), now) : Result<void>();
}

/// ErrorKind::kInUse: another object has this name, or one that cannot be compared.
Result<void> Archiver::put(const Name& name) const {
    const auto store = options_.open_store();
    const auto text = stored_name(name, store_);
    auto outcome = store->put(text);
    if (!outcome && withholds(store->obstacle_of(text))) outcome.error().code = ErrorKind::kInUse;
    return outcome;
}

Result<void> Archiver::after_put(std::optional<Header>& staged, Result<void> outcome, Instant now) {
    const auto name = Name::of(staged.value());
    const auto path = store_.staging / stored_name(name, store_);
    if (outcome && options_.on_stored) outcome = options_.on_stored(name);
    if (!outcome) {
        if (outcome.error().code == ErrorKind::kInUse) {
            outcome.error().code = ErrorKind::kIo;
            if (abandon(name.kind, now) && files_.remove(path)) outcome.error().where += ". A new file takes its place";
        }
        if (!files_.open_to_read(path)) staged.reset();  // the file was removed: write a new one
        return outcome;
    }
    collisions_.erase(name.kind);
    outcome = advance_position(staged.value(), now);
    if (!outcome && name.kind == Kind::kBase && !store_.in_place) return outcome;  // a restart must still find it
    staged.reset();
    if (!store_.in_place) (void)files_.remove(path);  // the command may have moved it
    return outcome;
}

/// Whether to give up a file whose name is taken. A store that spoils every object must not be filled with them.
bool Archiver::abandon(Kind kind, Instant now) {
    constexpr int kAttemptsMin = 3, kAtOnceMax = 3;
    const auto interval = options_.bases.base_interval;
    auto& [attempts, abandoned, abandoned_at] = collisions_[kind];
    if (++attempts < kAttemptsMin || (abandoned >= kAtOnceMax && now - abandoned_at < interval)) return false;
    attempts = 0;
    abandoned_at = now;
    if (++abandoned > 1) base_at_ = now - interval;  // a restore finds no log after two that it cannot read
    return true;
}

Result<void> Archiver::advance_position(const Header& header, Instant now) {
    const auto name = Name::of(header);
    const bool is_base = name.kind == Kind::kBase;
    if (is_base ? !position_ : position_ && position_->point() == header.from) {
        position_ = {name,
                     header.to.digest,
                     position_.value_or(Position{}).base_time_ms,
                     storage::crc32c(options_.destination),
                     header.lineage.id,
                     header.timelines};
        log_at_ = now;
    }
    if (!position_) return {};
    if (is_base) {
        position_->base_time_ms = name.time_ms;
        retention_.on_base(name, now);
        last_base_ = name;
        base_at_ = base_checked_at_ = now;
        base_due_ = false;
        retention_due_ = true;
    }
    auto saved = storage::replace_file(files_, options_.position_file, wire::encoded(*position_));
    if (saved) zxid_saved_ = position_->file.zxid;
    return saved;
}

void Archiver::begin_timeline(const std::string& why) {
    if (options_.on_gap) options_.on_gap("after " + hex(position_->file.zxid) + ": " + why);
    position_.reset();
}

}  // namespace zabd::backup
