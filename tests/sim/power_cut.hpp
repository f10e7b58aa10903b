// What a power cut leaves on a disk: one of the legal states, chosen at random.
#pragma once

#include "tests/sim/disk.hpp"
#include "tests/sim/faults.hpp"
#include "tests/sim/random.hpp"

namespace zabd::sim {

/// Which unsynced changes survive.
enum class Loss : std::uint8_t {
    kAll,      // nothing unsynced survives
    kSuffix,   // the changes written first survive
    kBlocks,   // any blocks of 4096 bytes survive, whatever their order
    kSectors,  // any sectors survive: a write is torn
    kNone,     // everything survives
};

[[nodiscard]] std::vector<bool> survivors(const std::vector<Disk::Unsynced>& unsynced, Loss loss, Random& random);

/// Cuts the power and counts the kinds of faults that this caused.
void cut_power(Disk& disk, Random& random, FaultCounts& faults);

/// Damages one file of the log as an ageing disk does: a bit flips, or a block holds data of another place or its own
/// older data. Never within the last readable batch, because that would look like a torn write
/// (docs/internals/storage.md).
/// Returns false if there is nothing to corrupt.
bool corrupt_at_rest(Disk& disk, const Disk::Path& directory, Random& random, FaultCounts& faults);

}  // namespace zabd::sim
