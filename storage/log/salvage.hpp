// Salvages the intact records of a log that may be corrupt. Each batch names its segment, its offset and the preceding
// record, so it can be found even if earlier bytes are lost.
//
// Effects   writes nothing. A block that the disk cannot read counts as corrupt.
// Bounds    One segment is in memory, and a few numbers for each batch.
//
// A last batch that fails its checks (a torn tail) is left out, as at a start.
#pragma once

#include "base/log_record.hpp"
#include "base/result.hpp"
#include "storage/disk/file.hpp"
#include "storage/log/format.hpp"

#include <functional>
#include <optional>
#include <vector>

namespace zabd::storage {

class SalvagedLog {
public:
    /// `identity`: of the data directory. nullopt: that of the first segment with a valid header.
    /// `names`: the entries of the directory, in order. `files` must outlive the object.
    static Result<SalvagedLog> read(FileSystem& files, const std::filesystem::path& directory,
                                    const std::vector<std::string>& names, std::optional<std::uint64_t> identity);

    [[nodiscard]] std::optional<std::uint64_t> identity() const { return identity_; }
    /// The highest zxid that the log is known to have had.
    [[nodiscard]] Zxid last() const { return last_; }
    /// No file is missing, cut off or unreadable where later records would be.
    [[nodiscard]] bool has_intact_end() const { return has_intact_end_; }
    /// The last zxid that intact records reach from `after` without a gap.
    [[nodiscard]] Zxid intact_until(Zxid after) const;
    /// A copier may read the end of the log before the server has written it, and later parts afterwards. True if a gap
    /// after this zxid has another cause: a missing or truncated segment, or a damaged batch right before an intact one.
    [[nodiscard]] bool is_damaged_after(Zxid zxid) const { return damaged_until_ > zxid; }
    /// Visits the records from `after` up to intact_until(after).
    Result<void> replay(Zxid after, const std::function<Result<void>(const RecordView&)>& visit) const;

private:
    struct Batch {
        BatchHeader header;
        Zxid last;  // of its intact records that no later batch has truncated
        bool intact = true;
    };
    struct Content {
        std::string bytes;
        std::optional<std::uint64_t> last_bad_block{};  // its offset
    };

    SalvagedLog(FileSystem& files, std::filesystem::path directory)
        : files_(&files), directory_(std::move(directory)) {}
    [[nodiscard]] Result<Content> content_of(std::uint64_t segment) const;
    void add_segment(std::uint64_t number, std::string_view content, bool follows_former);
    void apply_truncations();

    FileSystem* files_;
    std::filesystem::path directory_;
    std::optional<std::uint64_t> identity_;
    std::vector<Batch> batches_;  // in the order in which they were written
    Zxid last_;
    bool has_intact_end_ = false;
    bool lacks_file_ = false;  // or a part of one, after the last batch so far
    Zxid damaged_until_;
};

}  // namespace zabd::storage
