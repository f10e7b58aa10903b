// Which of its own files a member removes from the archive.
//
// Own       are the files with its number and of its present history. Those of the history that it was restored from
//           stay: that one may be production, and this one a drill. So do all files of another branch, with those from
//           before the fork.
// Age       is not the difference to the clock, which may have jumped. For bases that this process wrote it is
//           measured. From there back, each base is older than the next by the difference of their times, but by no
//           more than the interval of bases. So time in which no server ran may not count.
// Safety    The oldest base that stays is read first. If it is corrupt, an older one stays as well.
// Errors    those of the disk. What a crash leaves is removed the next time.
#pragma once

#include "backup/catalog.hpp"
#include "backup/source.hpp"
#include "base/time.hpp"

#include <map>

namespace zabd::backup {

struct RetentionOptions {
    Millis base_interval{};
    Millis keep_time{};          // every moment of this time stays restorable
    std::size_t keep_bases = 1;  // so many stay, however old they are
};

class Retention {
public:
    Retention(RetentionOptions options, Instant now) : options_(options), began_(now) {}

    void on_base(const Name& name, Instant now) { written_[name] = now; }
    /// `newest`: the file that the next log continues.
    Result<void> apply(storage::FileSystem& files, const std::filesystem::path& directory, const SourceState& own,
                       const Name& newest, Instant now);

private:
    [[nodiscard]] std::vector<Name> expired(const Catalog& catalog, const SourceState& own, const Name& newest,
                                            Instant now) const;
    [[nodiscard]] std::vector<std::pair<Millis, Name>> by_age(const std::vector<Name>& names, Instant now) const;

    RetentionOptions options_;
    Instant began_;
    std::map<Name, Instant> written_;
};

}  // namespace zabd::backup
