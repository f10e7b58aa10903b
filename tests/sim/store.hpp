// The storage of a simulated server: its disk with the hard state and, for the current generation of the hard state,
// the log and the checkpoint (CheckpointTwin). It does the work of storage/recovery.cpp and storage/snapshot_installer.cpp.
//
// Time      does not pass in here. The server decides how long each call takes, and whether a crash interrupts it.
// Errors    Corruption in the log of a standalone server makes its start fail. A member of an ensemble sets its log and
//           checkpoint aside instead, and starts without a history.
#pragma once

#include "core/core.hpp"
#include "storage/checkpoint/writer.hpp"
#include "storage/hard_state.hpp"
#include "storage/log/writer.hpp"
#include "storage/new_directory.hpp"
#include "tests/sim/checkpoint_twin.hpp"
#include "tests/sim/disk.hpp"
#include "tests/sim/images.hpp"
#include "tests/sim/planted_files.hpp"
#include "tests/sim/stage.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace zabd::sim {

struct StoreOptions {
    std::uint64_t segment_bytes = 32 << 10;
    std::uint64_t retain_bytes = 0;
    storage::CheckpointTriggers checkpoint;
    ClusterSecret secret{};  // of a new disk
    bool member = false;     // of an ensemble
};

class Store {
public:
    Store(Stage& stage, const StoreOptions& options);

    // --- the machine's ---
    [[nodiscard]] Disk& disk() { return disk_; }
    /// Does the work of storage/new_directory.cpp on an empty disk.
    void create(const Images& state, const storage::ImportedEpochs& marks);
    /// Empties the disk.
    void wipe();
    /// The next open() puts log and checkpoint aside.
    void distrust() { distrusted_ = true; }
    void set_secret_of_new_disk(const ClusterSecret& secret) { options_.secret = secret; }
    struct Image {
        Disk disk;
        std::map<std::uint64_t, Images> twins;
    };
    [[nodiscard]] Image image() const;
    /// The image may be of another server.
    void become(const Image& image);
    /// Saves a copy of the disk, to be put back later.
    void take_image() { image_ = image(); }
    [[nodiscard]] bool has_image() const { return image_.has_value(); }
    void put_image_back();
    static Disk::Path log_directory(std::uint64_t generation);
    /// Counts the states that have replaced an earlier one. As last read from the disk.
    [[nodiscard]] std::uint64_t generation() const { return generation_; }

    // --- the process's ---
    struct Opened {
        Images checkpoint{};
        core::Recovered begin{};
        std::vector<LogRecord> records{};  // after the checkpoint
        std::uint64_t torn_bytes = 0;
        std::optional<std::string> quarantined{};  // the reason, if log and checkpoint were set aside
    };
    Result<Opened> open();
    /// The process has ended.
    void close();

    [[nodiscard]] storage::LogWriter& log() { return *log_; }
    [[nodiscard]] storage::CheckpointWriter& checkpoint() { return *checkpoint_; }
    [[nodiscard]] CheckpointTwin& twin() { return *twins_.at(generation_); }
    [[nodiscard]] storage::FileSystem& files() { return files_; }

    [[nodiscard]] const HardState& hard_state() const { return current(); }
    Result<void> save(const HardState& state);

    void put_install(StateImages images, bool begins);
    void drop_install() { install_ = {}; }
    /// The state that was put replaces log and checkpoint. After ErrorKind::kNoSpace call it again.
    Result<void> install(Zxid zxid);
    /// The state as a leader streams it to a learner.
    [[nodiscard]] static std::string stream_of(const Images& images);

private:
    [[nodiscard]] storage::LogOptions log_options(std::uint64_t generation);
    Result<Opened> open_generation();
    Result<void> quarantine();
    Result<void> remove_other_generations();
    Result<void> save_stored(const storage::StoredHardState& state);
    [[nodiscard]] const storage::StoredHardState& current() const {
        return pretended_ ? *pretended_ : hard_state_->current();
    }
    [[nodiscard]] CheckpointTwin& twin_of(std::uint64_t generation);

    Stage& stage_;
    StoreOptions options_;
    Disk disk_;
    PlantedFiles files_;                                              // the disk, perhaps with a planted bug
    std::map<std::uint64_t, std::unique_ptr<CheckpointTwin>> twins_;  // by generation
    std::optional<Image> image_;
    bool distrusted_ = false;
    std::optional<std::string> quarantined_;  // set by a start that failed later

    std::unique_ptr<storage::HardStateFile> hard_state_;
    std::optional<storage::StoredHardState> pretended_;  // planted bug: not on the disk
    std::uint64_t generation_ = 0;
    std::unique_ptr<storage::LogWriter> log_;
    std::unique_ptr<storage::CheckpointWriter> checkpoint_;
    Images install_;
    std::unique_ptr<storage::LogSegments> installed_log_;  // of the next generation, until the switch
};

}  // namespace zabd::sim
