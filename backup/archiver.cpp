#include "backup/archiver.hpp"

#include "backup/new_file.hpp"
#include "base/text.hpp"
#include "storage/disk/crc32c.hpp"
#include "wire/jute.hpp"

#include <algorithm>

namespace zabd::backup {

Archiver::Archiver(storage::FileSystem& files, Source& source, ArchiverOptions options)
    : files_(files), source_(source), options_(std::move(options)) {
    if (const auto file = files_.open_to_read(options_.position_file))
        position_ = wire::decoded<Position>(storage::read_whole(**file).value_or(""));
    if (position_ && position_->destination != storage::crc32c(options_.destination)) position_.reset();
    if (position_) zxid_saved_ = position_->file.zxid;
}

Result<void> Archiver::step() {
    auto archived = archive();
    source_.keep_log_after(position_ || undelivered_ ? zxid_saved_ : kZxidUnknown);
    return archived;
}

Result<void> Archiver::archive() {
    if (auto delivered = deliver(); !delivered) return delivered;
    const auto present = source_.present();
    if (!present) return std::unexpected(present.error());
    if (auto checked = check_position(*present); !checked) return checked;
    if (position_ && position_->file.zxid != present->point.zxid) {
        if (auto written = write_log({.server = present->server, .to = present->point, .members = present->members});
            !written)
            return written;
    }
    if (position_ && Millis(std::abs(present->point.time_ms - position_->base_time_ms)) < options_.base_interval)
        return {};

    auto base = FileStream::base(source_);
    if (!base) return std::unexpected(base.error());
    // A log leads exactly to the base, even an empty one: it shows that nothing happened in its time.
    if (position_ && position_->point() != base->header().to) {
        if (auto written = write_log(base->header()); !written) return written;
    }
    if (auto written = write(*base); !written) return written;
    return remove_old_files();
}

Result<void> Archiver::check_position(const Present& present) {
    if (!position_) return {};
    const auto last = position_->file;
    if (last.server != present.server || last.zxid > present.point.zxid) {
        begin_anew("its last file is of another server or history");
    } else if (options_.keeps_files && !files_.open_to_read(options_.directory / last.text())) {
        const auto names = files_.list(options_.directory);  // a volume that is away for a while is no gap
        if (!names) return std::unexpected(names.error());
        if (!std::ranges::binary_search(*names, last.text())) begin_anew(last.text() + " is missing");
    }
    return {};
}

/// From the position to `header.to`.
Result<void> Archiver::write_log(Header header) {
    header.kind = Kind::kLog;
    header.from = position_->point();
    FileStream log(source_, std::move(header));
    auto written = write(log);
    if (written || written.error().code != ErrorKind::kDamaged) return written;
    begin_anew(written.error().where);
    return {};
}

Result<void> Archiver::write(FileStream& stream) {
    NewFile file(files_, options_.directory / ("unfinished-" + std::to_string(stream.header().server)));
    for (;;) {
        const auto piece = stream.next();
        if (!piece) return std::unexpected(piece.error());
        if (piece->empty()) break;
        if (auto added = file.add(*piece); !added) return added;
    }
    auto header = file.finish();
    if (!header) return std::unexpected(header.error());
    undelivered_ = std::move(*header);
    return deliver();
}

Result<void> Archiver::deliver() {
    if (!undelivered_) return {};
    const auto name = Name::of(*undelivered_);
    const auto path = options_.directory / name.text();
    if (auto delivered = options_.deliver ? options_.deliver(name) : Result<void>(); !delivered) {
        if (!files_.open_to_read(path)) undelivered_.reset();  // somebody took it away: write another one
        return delivered;
    }
    position_ = {name, undelivered_->to.digest, name.kind == Kind::kBase ? name.time_ms : position_->base_time_ms,
                 storage::crc32c(options_.destination)};
    undelivered_.reset();
    if (!options_.keeps_files) (void)files_.remove(path);  // the command may have moved it
    auto saved = storage::replace_file(files_, options_.position_file, wire::encoded(*position_));
    if (saved) zxid_saved_ = name.zxid;
    return saved;
}

/// Removes this member's files up to the oldest base that must stay.
Result<void> Archiver::remove_old_files() {
    const auto texts = files_.list(options_.directory);
    if (!texts) return std::unexpected(texts.error());
    const auto newest = position_->file;
    std::size_t bases = 0;
    std::optional<Name> oldest_kept;
    std::vector<Name> own;  // newest first, so that the logs that a crash leaves still have their base
    for (auto text = texts->rbegin(); text != texts->rend(); ++text) {
        const auto name = Name::parse(*text);
        if (!name || name->server != newest.server) continue;
        own.push_back(*name);
        if (oldest_kept || name->kind != Kind::kBase) continue;
        if (++bases >= options_.keep_bases && Millis(newest.time_ms - name->time_ms) >= options_.keep_time)
            oldest_kept = name;
    }
    for (const auto& name : own) {
        // Both are compared, because the clock may have been set back.
        if (!oldest_kept || name == *oldest_kept || name.time_ms > oldest_kept->time_ms ||
            name.zxid > oldest_kept->zxid)
            continue;
        if (auto removed = files_.remove(options_.directory / name.text()); !removed) return removed;
        if (auto synced = files_.sync_directory(options_.directory); !synced) return synced;
    }
    return {};
}

void Archiver::begin_anew(const std::string& why) {
    if (options_.on_gap) options_.on_gap("after " + hex(position_->file.zxid) + ": " + why);
    position_.reset();
}

}  // namespace zabd::backup
