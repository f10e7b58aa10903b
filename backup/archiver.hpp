// The work of the archive's thread, without the thread: writes logs and bases, delivers them, and removes old ones.
//
// Position  The end of the last delivered file is kept in the data directory. After a crash the next log begins there,
//           so two logs may overlap, but none is missing.
// Gaps      If the server's log no longer has what follows the position, the archive goes on with a base.
// Errors    are returned, and the next step() tries again. A file that was not delivered is offered again.
#pragma once

#include "backup/file_stream.hpp"
#include "base/time.hpp"
#include "storage/disk/file.hpp"

#include <functional>

namespace zabd::backup {

struct ArchiverOptions {
    std::filesystem::path directory;
    std::filesystem::path position_file;
    std::string destination{};  // when it changes, the position no longer counts
    Millis base_interval{};
    Millis keep_time{};          // every moment of this time stays restorable
    std::size_t keep_bases = 1;  // so many stay, however old they are
    bool keeps_files = true;     // false: the directory holds files only until they are delivered
    std::function<Result<void>(const Name&)> deliver{};
    std::function<void(const std::string& why)> on_gap{};
};

class Archiver {
public:
    /// `files` and `source` must outlive the object.
    Archiver(storage::FileSystem& files, Source& source, ArchiverOptions options);

    /// On success the archive has everything that the server had applied at the call.
    Result<void> step();

    struct Position {
        Name file{};  // the last one
        std::int64_t digest = 0;
        std::int64_t base_time_ms = 0;
        std::int64_t destination = 0;  // its checksum

        [[nodiscard]] Point point() const { return {file.zxid, digest, file.time_ms}; }
        static void fields(auto& self, auto&& visit) {
            visit(self.file.time_ms, self.file.zxid, self.file.server, self.file.kind, self.digest, self.base_time_ms,
                  self.destination);
        }
    };
    /// nullopt: the next file is a base.
    [[nodiscard]] const std::optional<Position>& position() const { return position_; }

private:
    Result<void> archive();
    Result<void> check_position(const Present& present);
    Result<void> write_log(Header header);
    Result<void> write(FileStream& stream);
    Result<void> deliver();
    Result<void> remove_old_files();
    void begin_anew(const std::string& why);

    storage::FileSystem& files_;
    Source& source_;
    ArchiverOptions options_;
    std::optional<Position> position_;
    Zxid zxid_saved_;  // of the position on the disk, from which a restart goes on
    std::optional<Header> undelivered_;
};

}  // namespace zabd::backup
