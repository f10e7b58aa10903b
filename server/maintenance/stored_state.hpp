// Salvages everything that is intact in a stopped server's data: its checkpoint and its log, committed or not.
//
// Corruption in a part that is not needed loses nothing: in the log before the checkpoint, or in the checkpoint while
// the log has every transaction since the stable checkpoint or the empty tree. Otherwise the state ends before the first
// record that is lost, and lacks the nodes that the checkpoint has lost, with all below them.
//
// Effects   none, so the disk may be read-only.
// Errors    ErrorKind::kCorrupt if no state is left; those of storage/salvageable_files.hpp and of the disk.
#pragma once

#include "core/imported_state.hpp"
#include "storage/format_file.hpp"
#include "storage/salvageable_files.hpp"

#include <memory>
#include <string>
#include <vector>

namespace zabd::server {

struct StoredState {
    std::unique_ptr<core::ImportedState> state;  // nullptr: there is no log and no checkpoint
    Result<HardState> hard_state{};
    Zxid checkpointed{};
    bool fits_format = false;           // the file `format` is intact, and names log and checkpoint as its own
    bool tree_intact = true;            // the server had exactly this state, though perhaps not last
    std::vector<std::string> losses{};  // for the operator. Empty: the state is all that the server had

    /// False if the server was empty, or was still receiving the state from a leader.
    [[nodiscard]] bool has_history() const;
};

Result<StoredState> read_stored_state(const storage::Layout& place);

/// As storage::read_metadata(), but also fails if this process could not open the directory.
Result<std::optional<storage::Metadata>> read_closed_metadata(const storage::Layout& place);

}  // namespace zabd::server
