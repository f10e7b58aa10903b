// Keeps other servers out of a closed data directory while its only whole state is in this process's memory. They would
// serve what is left, and the repair would then replace their writes.
//
// The lock is on dataDir itself, because zabd/lock may be among the files that were removed. If dataDir is missing too,
// nothing is reserved.
#pragma once

#include "base/result.hpp"

#include <filesystem>

namespace zabd::storage {

class DataDirReservation {
public:
    explicit DataDirReservation(const std::filesystem::path& root);
    ~DataDirReservation();
    DataDirReservation(const DataDirReservation&) = delete;
    DataDirReservation& operator=(const DataDirReservation&) = delete;

private:
    int descriptor_;
};

/// ErrorKind::kInUse while a Reservation exists, also in this process.
Result<void> check_unreserved(const std::filesystem::path& root);

}  // namespace zabd::storage
