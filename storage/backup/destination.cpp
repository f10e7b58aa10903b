#include "storage/backup/destination.hpp"

#include "wire/jute.hpp"

namespace zabd::backup {

std::optional<Position> Position::read(storage::FileSystem& files, const std::filesystem::path& file) {
    return wire::decoded<Position>(storage::read_file(files, file).value_or("") + wire::encoded(HistoryId::kNone) +
                                   wire::encoded(Timelines()));
}

}  // namespace zabd::backup
