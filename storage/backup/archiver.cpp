#include "storage/backup/archiver.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "storage/backup/forks.hpp"
#include "storage/disk/crc32c.hpp"
#include "wire/jute.hpp"
#include "zab/branches.hpp"

#include <fmt/format.h>

#include <algorithm>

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

/// Empty if it cannot be read.
std::string content_of(storage::FileSystem& files, const std::filesystem::path& path) {
    const auto file = files.open_to_read(path);
    return file ? storage::read_contents(**file).value_or("") : "";
}

}  // namespace

Archiver::Writing::Writing(storage::FileSystem& files, const std::filesystem::path& directory, FileStream source)
    : stream(std::move(source)), file(files, directory / unfinished_name(stream.header())) {}

Archiver::Archiver(storage::FileSystem& files, Source& source, ArchiverOptions options, Instant now)
    : files_(files), source_(source), options_(std::move(options)), retention_(options_.bases, now), log_at_(now) {
    position_ = read_position(files_, options_.position_file);
    if (position_ && position_->destination != storage::crc32c(options_.destination)) position_.reset();
    if (position_) zxid_saved_ = position_->file.zxid;
    if (options_.deliver) find_undelivered();
}

std::optional<Archiver::Position> Archiver::read_position(storage::FileSystem& files,
                                                          const std::filesystem::path& file) {
    return wire::decoded<Position>(content_of(files, file) + wire::encoded(HistoryId::kNone) +
                                   wire::encoded(Timelines()));
}

void Archiver::find_undelivered() {
    const auto noted = content_of(files_, delivery_note());
    if (!options_.keeps_files)
        for (const auto& other : files_.list(options_.directory).value_or(std::vector<std::string>()))
            if (other != noted) (void)files_.remove(options_.directory / other);
    const auto name = Name::parse(noted);
    if (!name) return;
    const bool delivered =
        position_ && (name->kind == Kind::kBase ? position_->base_time_ms == name->time_ms : position_->file == name);
    if (const auto reader = FileReader::open(files_, options_.directory / noted); reader && !delivered)
        undelivered_ = reader->header();
}

/// Removes temporary files that a crash has left. If a clone is still writing one of them, the clone retries.
void Archiver::remove_unfinished(const SourceState& present) {
    const auto base = unfinished_prefix(present.header(Kind::kBase, {}));
    const auto log = unfinished_prefix(present.header(Kind::kLog, {}));
    for (const auto& name : files_.list(options_.directory).value_or(std::vector<std::string>()))
        if (name.starts_with(base) || name.starts_with(log)) (void)files_.remove(options_.directory / name);
}

Result<void> Archiver::archive_log(Instant now) { return finish_step(write_due_log(now), now); }

Result<void> Archiver::continue_base(Instant now, Pace pace) {
    ZABD_ASSERT(base_due_);
    auto outcome = write_base_piece(now, pace);
    if (!outcome) base_.reset();
    return finish_step(std::move(outcome), now);
}

/// After each call: removes old files if that is due, and tells the server how much of its log is needed.
Result<void> Archiver::finish_step(Result<void> outcome, Instant now) {
    const bool full = !outcome && outcome.error().code == ErrorKind::kNoSpace;
    if (own_ && options_.keeps_files && (full || (outcome && retention_due_))) {
        auto removed = retention_.apply(files_, options_.directory, *own_, position_.value_or(Position{}).file, now);
        retention_due_ = !removed;
        if (outcome) outcome = std::move(removed);
    }
    const auto for_logs = position_ || undelivered_ ? zxid_saved_ : kZxidUnknown;
    source_.keep_log_after(base_ ? std::min(for_logs, base_->stream.header().from.zxid) : for_logs);
    return outcome;
}

Result<void> Archiver::write_due_log(Instant now) {
    ZABD_TRY(deliver(now));
    const auto present = ZABD_TRY(source_.applied());
    const auto log = present.header(Kind::kLog, {});
    if (!present.serving) {
        const bool has_more = position_ && continues_position(present) && includes_position(present) &&
                              log.to.zxid > position_->file.zxid;
        ZABD_TRY(has_more && present.confirmed ? write_log(log, now) : Result<void>());
        return Source::not_serving();
    }
    if (!own_) remove_unfinished(present);
    own_ = present;
    ZABD_TRY(check_position(present));
    // A log under the history's new id also shows that the files before it belong to this history.
    if (position_ && (position_->file.zxid != log.to.zxid || position_->history != log.lineage.id ||
                      now - log_at_ >= options_.idle_interval)) {
        ZABD_TRY(write_log(log, now));
    }
    const auto interval = options_.bases.base_interval;
    if (position_ && !base_at_)
        base_at_ = now - std::clamp(Millis(log.to.time_ms - position_->base_time_ms), Millis(0), interval);
    base_due_ = base_ || !position_ || now - *base_at_ >= interval;
    return {};
}

Result<void> Archiver::write_base_piece(Instant now, Pace pace) {
    if (auto delivered = deliver(now); !delivered || !base_due_) return delivered;
    if (!base_) {
        auto stream = ZABD_TRY(FileStream::base(source_, true));
        base_.emplace(files_, options_.directory, std::move(stream));
        const auto& header = base_->stream.header();
        own_->point = header.to;  // retention counts no file beyond it
        own_->timelines = header.timelines;
        // A log leads exactly to the base, even an empty one: 0.2.0 finds the base by the next log's beginning.
        if (position_ && position_->point() != header.to) ZABD_TRY(write_log(header, now));
    }
    if (pace == Pace::kUnthrottled) base_->stream.disable_throttling();
    const auto more = ZABD_TRY(write_piece(*base_));
    if (more) return {};
    base_.reset();
    return deliver(now);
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

Result<void> Archiver::check_position(const SourceState& present) {
    if (!position_) return {};
    const auto last = position_->file;
    if (!continues_position(present)) {
        position_.reset();  // a new history begins with a base, and that is not a gap
    } else if (!includes_position(present)) {
        begin_timeline("this server is behind the archive, or on another branch");
    } else if (options_.keeps_files && !files_.open_to_read(options_.directory / last.text())) {
        const auto names = ZABD_TRY(files_.list(options_.directory));  // a temporarily unmounted volume is not a gap
        if (!std::ranges::binary_search(names, last.text())) begin_timeline(last.text() + " is missing");
    }
    return {};
}

/// Archives the transactions from the position to `header.to`.
Result<void> Archiver::write_log(Header header, Instant now) {
    header.kind = Kind::kLog;
    header.from = position_->point();
    header.of_archive = true;
    header.timelines = timelines_since(std::move(header.timelines), header.from.zxid);
    if (Name::of(header) == position_->file) return {};  // in the same millisecond
    Writing log(files_, options_.directory, FileStream(source_, std::move(header)));
    auto more = write_piece(log);
    while (more.value_or(false)) more = write_piece(log);
    if (more) return deliver(now);
    if (more.error().code != ErrorKind::kCorrupt) return std::unexpected(more.error());
    begin_timeline(more.error().where);
    return {};
}

Result<bool> Archiver::write_piece(Writing& writing) {
    ZABD_ASSERT(!undelivered_);
    const auto piece = ZABD_TRY(writing.stream.next());
    if (!piece.empty()) {
        ZABD_TRY(writing.file.add(piece));
        return true;
    }
    // Without the note the file is still delivered, unless the server also stops meanwhile.
    if (options_.deliver)
        (void)storage::replace_file(files_, delivery_note(), Name::of(writing.stream.header()).text());
    undelivered_ = ZABD_TRY(writing.file.finish());
    return false;
}

Result<void> Archiver::deliver(Instant now) {
    if (!undelivered_) return {};
    const auto name = Name::of(*undelivered_);
    const auto path = options_.directory / name.text();
    if (auto delivered = options_.deliver ? options_.deliver(name) : Result<void>(); !delivered) {
        if (!files_.open_to_read(path)) undelivered_.reset();  // the file was removed: write a new one
        return delivered;
    }
    const auto header = *std::exchange(undelivered_, {});
    if (!options_.keeps_files) (void)files_.remove(path);  // the command may have moved it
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
        base_at_ = now;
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
