// What a server must remember besides log and checkpoint: the epochs that it accepted and took part in, whether it has
// a history, the key of session passwords, and which log and checkpoint are valid.
//
// Rules     save() makes the whole state durable in one step: after a crash there is the old state or the new one.
// Format    Two slots in a file, each in a block of its own. A slot has a checksum and the number of its write
//           (docs/internals/storage.md). save() writes and syncs one, and then copies it to the other. So if a slot is
//           invalid, whether by a power loss or by corruption, the other one has the last state that was reported as
//           saved.
// Invariant Epochs and generation never decrease, and current epoch <= accepted epoch.
// Threads   one at a time. hard_state_writer.hpp has the thread.
// Errors    ErrorKind::kCorrupt if no slot can be trusted, or if a file that must exist is missing. After a failed
//           save() no function may be called any more, except if there was no space: it is unknown what reached the
//           disk.
//
// The membership has no fixed size, so it has a file of its own, which save() replaces before the rest.
// HardState::has_tenants is in the format (format_file.hpp), where earlier releases cannot overlook it.
#pragma once

#include "base/hard_state.hpp"
#include "base/ids.hpp"
#include "base/result.hpp"
#include "storage/disk/file.hpp"
#include "storage/layout.hpp"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::storage {

/// The hard state, and what only the storage uses.
struct StoredHardState : HardState {
    Generation generation = 0;  // which log and checkpoint directories are valid. Never decreases
    friend bool operator==(const StoredHardState&, const StoredHardState&) = default;
};

struct HardStateSlot;

class HardStateFile {
public:
    /// A missing file is created with the state `initial`. nullopt: the file must exist.
    static Result<std::unique_ptr<HardStateFile>> open(FileSystem& files, const std::filesystem::path& path,
                                                       const std::optional<StoredHardState>& initial);

    [[nodiscard]] const StoredHardState& current() const { return current_; }
    /// ErrorKind::kNoSpace: after a crash either state may be found. Save the same state again until that succeeds. It
    /// goes into a new file, because it is unknown what the old file's slot holds on disk. After any other error no
    /// function may be called any more.
    Result<void> save(const StoredHardState& state);
    /// Saves the state again unless both slots have it, as after a crash, corruption, or a write by 0.2.0.
    Result<void> ensure_copy();
    [[nodiscard]] bool may_be_outdated() const { return may_be_outdated_; }  // as in HardStateFound
    /// Durably removes the file of the members.
    Result<void> forget_members();

private:
    HardStateFile(FileSystem& files, std::filesystem::path path, std::unique_ptr<File> file)
        : files_(files), path_(std::move(path)), file_(std::move(file)) {}
    Result<void> read();
    Result<void> read_members();
    Result<void> save_has_tenants(bool has_tenants);
    Result<void> overwrite(const HardStateSlot& slot);
    Result<void> replace(const HardStateSlot& slot);

    FileSystem& files_;
    std::filesystem::path path_;
    std::unique_ptr<File> file_;
    bool found_no_space_ = false;  // the last save() failed for lack of space
    bool redundant_ = false;
    bool may_be_outdated_ = false;
    StoredHardState current_;
    std::uint64_t write_last_ = 0;  // number of the last write; it also selects the slot
};

inline constexpr std::uint64_t kHardStateSlotBytes = 4096;
inline constexpr std::uint64_t kHardStateSlots = 2;

struct HardStateSlot {
    std::uint64_t write = 0;  // number of the write that made this slot, from 1 on
    StoredHardState state;
    bool copied = true;  // false: written by 0.2.0, which makes no copy and knows no lineage
};
/// Returns kHardStateSlotBytes bytes.
[[nodiscard]] std::string encode_slot(const HardStateSlot& slot);
/// nullopt: the slot was never written, is torn, or is corrupt.
[[nodiscard]] std::optional<HardStateSlot> decode_slot(std::string_view bytes);

struct HardStateFound {
    HardStateSlot newest;          // without the members and has_tenants
    bool redundant = false;        // both slots have its state
    bool may_be_outdated = false;  // 0.2.0 wrote it, and the other slot is blank: never used, or zeroed by corruption
};
/// Changes nothing.
Result<HardStateFound> read_hard_state(FileSystem& files, const std::filesystem::path& path);
/// HardState::members, from their file beside the hard state; empty if there is none. Changes nothing.
Result<std::string> read_stored_members(Volume& files, const Layout& layout);
/// Replaces the members and then the hard state, whatever their files hold. The format stays as it is.
Result<void> write_hard_state(Volume& files, const std::filesystem::path& path, const StoredHardState& state);

}  // namespace zabd::storage
