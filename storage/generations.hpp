// The logs and checkpoints of a data directory. Recovery, the installation of a snapshot, a repair and a restore all
// follow one rule: build the next generation (draft.hpp), switch the hard state, and only then remove the others.
//
// Effects   only through the Volume and the options, so the simulator runs all of this.
// Threads   none of its own. The object is a value without state.
// Errors    those of the Volume. After any error or crash, each call may be repeated.
#pragma once

#include "base/result.hpp"
#include "storage/checkpoint/checkpoint.hpp"
#include "storage/disk/file.hpp"
#include "storage/layout.hpp"
#include "storage/log/log.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <utility>

namespace zabd::storage {

/// Gets a line for the server's log about each directory that is removed or moved to quarantine, on any thread.
using Report = std::function<void(const std::string&)>;

struct GenerationOptions {
    LogOptions log{};  // without directory, identity and files
    Report report{};
    std::function<decltype(Checkpoint::open_store)> open_checkpoint = Checkpoint::open_store;
};

class Generations {
public:
    /// `identity`: as in the format. `files` must outlive all copies of the object, and the logs that they open.
    Generations(Volume& files, Layout layout, std::uint64_t identity, GenerationOptions options = {})
        : files_(&files), layout_(std::move(layout)), identity_(identity), options_(std::move(options)) {}

    [[nodiscard]] Volume& files() const { return *files_; }
    [[nodiscard]] const Layout& layout() const { return layout_; }
    [[nodiscard]] std::uint64_t identity() const { return identity_; }
    /// With the generation's directory, and an identity that no other generation or data directory has.
    [[nodiscard]] LogOptions log_options(Generation generation) const;
    [[nodiscard]] CheckpointOptions checkpoint_options(Generation generation) const;

    /// Creates the generation's two directories if they are missing, and loads its checkpoint.
    Result<std::unique_ptr<CheckpointStore>> open_checkpoint(Generation generation, const CheckpointVisitor& visitor,
                                                             CheckpointSummary& summary) const;
    /// Makes the names of all generations and of the hard state durable, also those that a failed attempt has left.
    [[nodiscard]] Result<void> sync_names() const;

    /// `valid`: the generation in the hard state's file. Earlier ones that are marked go to quarantine instead.
    [[nodiscard]] Result<void> remove_others(Generation valid) const;
    /// For a generation that the hard state has never named.
    [[nodiscard]] Result<void> discard(Generation generation) const;
    [[nodiscard]] Result<void> mark_for_quarantine(Generation generation) const;
    /// Durably moves its directories to the next free quarantine, or to that of a move which was interrupted. Removes
    /// the mark. Returns the quarantine's path in the dataDir.
    [[nodiscard]] Result<std::filesystem::path> quarantine(Generation generation) const;

private:
    [[nodiscard]] Result<void> remove(Generation generation, const std::string& why) const;
    void report(const std::string& line) const {
        if (options_.report) options_.report(line);
    }

    Volume* files_;
    Layout layout_;
    std::uint64_t identity_;
    GenerationOptions options_;
};

}  // namespace zabd::storage
