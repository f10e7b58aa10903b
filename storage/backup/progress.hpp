// How far a command has come with an archive.
//
// Threads   The reading thread writes it, and any other may read it.
#pragma once

#include <atomic>
#include <cstdint>

namespace zabd::backup {

struct Progress {
    enum class Step : std::uint8_t { kListing, kReading, kWriting };

    std::atomic<Step> step = Step::kListing;
    std::atomic<std::uint64_t> files = 0;          // that were opened
    std::atomic<std::uint64_t> files_planned = 0;  // an estimate; 0: unknown
    std::atomic<std::uint64_t> bytes = 0;          // as they are stored

    void plan(std::uint64_t more_files) { files_planned = files + more_files; }
};

}  // namespace zabd::backup
