// Chooses the files that the regular check of an archive reads, and keeps its record from one run to the next.
//
// Rules     - With a record, the files that it does not know are due. A file is known by its archive, name, size and
//             time, and a log also by the file before it. So a truncated file is due again, and so is the log after one
//             that has vanished.
//           - Without a record, a bounded sample is due: the newest files, and the logs after the longest pauses, where
//             a file may be missing. The other files are passed over, also by later runs.
//           - The record also has the time of the newest file, because no later file shows the loss of that one.
//           - A record counts only if it knows a listed file, and can be written. Otherwise each run would read more
//             than the last.
// Errors    none. A record that is corrupt knows fewer files.
#pragma once

#include "storage/backup/catalog.hpp"

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>

namespace zabd::backup {

struct RecordPlace {
    std::filesystem::path directory{};  // is created. Empty: there is nowhere to keep a record
    std::string archive{};              // any text that tells this archive from others
};

class ReadingPlan {
public:
    enum class State : std::uint8_t { kDue, kRead, kPassedOver };

    ReadingPlan(const Catalog& catalog, const RecordPlace& place);

    [[nodiscard]] State state_of(const Name& name) const { return files_.at(name).state; }
    /// A file that stays due is also due in the next run.
    void set(const Name& name, State state) { files_.at(name).state = state; }
    void save();
    /// Set while no file is as new as one that an earlier run has listed.
    [[nodiscard]] std::optional<std::int64_t> lost_end_ms() const { return lost_end_ms_; }
    /// Empty if the record is kept.
    [[nodiscard]] const std::string& why_no_record() const { return why_no_record_; }

private:
    struct File {
        std::int64_t key = 0;
        std::uint64_t bytes = 0;
        std::int64_t pause_ms = 0;  // of a log with transactions: since its member's previous file
        State state = State::kDue;
    };

    /// False if it knows no file.
    bool load();
    void choose_sample();

    std::filesystem::path path_;
    std::map<Name, File> files_;
    std::int64_t end_ms_ = 0;
    std::optional<std::int64_t> lost_end_ms_;
    std::string why_no_record_;
};

}  // namespace zabd::backup
