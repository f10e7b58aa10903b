// Reads all that the data directory of a stopped server has: its checkpoint and its whole log, committed or not.
//
// Effects   opens the directory as a start does, which removes a torn tail of its log.
// Errors    those of storage/recovery.hpp.
#pragma once

#include "base/hard_state.hpp"
#include "base/result.hpp"
#include "core/imported_state.hpp"

#include <filesystem>
#include <memory>

namespace zabd::server {

struct StoredState {
    std::unique_ptr<core::ImportedState> state;
    HardState hard_state{};
};

Result<StoredState> read_stored_state(const std::filesystem::path& data_dir, const std::filesystem::path& log_dir);

}  // namespace zabd::server
