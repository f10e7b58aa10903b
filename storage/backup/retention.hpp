// The retention policy: decides which of its own files a member deletes from the archive.
//
// - A member deletes only files with this server's id and of its current history. Files of the parent history are kept,
//   because the parent may be production and this server a test restore. So are the files of other branches, and those
//   from before a fork.
// - The wall clock may have jumped, so it does not decide. The age of bases that this process wrote is measured. Each
//   earlier base is older than the next by the difference of their timestamps, but by at most the base interval. So
//   downtime may not count.
// - Single backups stay, and so do files that somebody else has compressed.
// - The oldest base that stays is read first. If it is unreadable, an older one stays as well. If it is only cold, a
//   newer base is read in its place.
// - A file whose header is unreadable may be a single backup, or of another branch. It goes only if the next log's
//   header names it, or if a readable base vouches for it (vouching.hpp) and its neighbours' names show that it is no
//   single backup. After a run of cold files, the headers of older logs are not tried.
//
// Errors    those of the store. If it fails while it is listed or read, nothing is removed. What a crash leaves is
//           removed the next time. If unreadable files stay, the error says so after the others were removed.
#pragma once

#include "base/time.hpp"
#include "storage/backup/catalog.hpp"
#include "storage/backup/source.hpp"

#include <map>

namespace zabd::backup {

struct RetentionOptions {
    Millis base_interval{};
    Millis keep_time{};          // the recovery window: every point in it stays restorable
    std::size_t keep_bases = 1;  // the number of bases that are kept regardless of age
};

class Retention {
public:
    Retention(RetentionOptions options, Instant now) : options_(options), began_(now) {}

    void on_base(const Name& name, Instant now) { written_[name] = now; }
    /// `newest`: the file that the next log continues.
    Result<void> apply(Store& store, const SourceState& own, const Name& newest, Instant now);
    /// Whether the last apply() has listed the store, and found no base of this member.
    [[nodiscard]] bool missed_base() const { return missed_base_; }

private:
    struct Expired {
        std::vector<Name> old;
        std::vector<Name> doubtful;  // old too, but they stay
    };

    [[nodiscard]] Expired expired(const Catalog& catalog, const SourceState& own, const Name& newest,
                                  Instant now) const;
    [[nodiscard]] std::vector<std::pair<Millis, Name>> by_age(const std::vector<Name>& names, Instant now) const;

    RetentionOptions options_;
    Instant began_;
    std::map<Name, Instant> written_;
    bool missed_base_ = false;
};

}  // namespace zabd::backup
