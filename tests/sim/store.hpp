// The storage of a simulated server: the production code's recovery, installer and repair on a simulated disk, with a
// CheckpointTwin in place of LMDB. A checkpoint's directory has one file, which names its twin.
//
// Time      does not pass in here. The server decides how long each call takes, and whether a crash interrupts it.
// Errors    Corruption makes the start of a standalone server fail, and a member start without a history. That is a
//           violation of I-DUR unless the disk was damaged.
#pragma once

#include "core/core.hpp"
#include "core/imported_state.hpp"
#include "storage/checkpoint/writer.hpp"
#include "storage/hard_state.hpp"
#include "storage/log/writer.hpp"
#include "storage/new_directory.hpp"
#include "storage/repair.hpp"
#include "storage/snapshot_installer.hpp"
#include "tests/sim/checkpoint_twin.hpp"
#include "tests/sim/disk.hpp"
#include "tests/sim/images.hpp"
#include "tests/sim/planted_files.hpp"
#include "tests/sim/stage.hpp"
#include "zab/repair.hpp"

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace zabd::sim {

struct StoreOptions {
    std::uint64_t segment_bytes = 32 << 10;
    std::uint64_t retain_bytes = 0;
    std::uint64_t checked_bytes = UINT64_MAX;  // until the disk is damaged, because nothing scrubs it
    storage::CheckpointTriggers checkpoint;
    ClusterSecret secret{};  // of a new disk
    bool member = false;     // of an ensemble
    storage::Layout layout{"/"};
};

class Store {
public:
    Store(Stage& stage, const StoreOptions& options);

    // --- the machine's ---
    [[nodiscard]] Disk& disk() { return disk_; }
    /// Restores the state on an empty disk.
    void create(const core::ImportedState& state, const storage::ImportedEpochs& marks);
    /// Empties the disk.
    void wipe();
    /// Creates the file `initialize`.
    void initialize();
    /// See corrupt_at_rest().
    bool corrupt_log();
    /// The next open() puts log and checkpoint aside.
    void distrust() { distrusted_ = true; }
    void set_secret_of_new_disk(const ClusterSecret& secret) { options_.secret = secret; }
    struct Image {
        Disk disk;
        std::vector<Images> twins;
    };
    [[nodiscard]] Image image() const;
    /// The image may be of another server.
    void become(const Image& image);
    /// As a start does with a file copy. Otherwise an image is like a volume's snapshot.
    void mark_as_copy();
    /// Saves a copy of the disk, to be put back later.
    void take_image() { image_ = image(); }
    [[nodiscard]] bool has_image() const { return image_.has_value(); }
    void put_image_back();
    [[nodiscard]] Disk::Path log_directory() const { return options_.layout.log(generation_); }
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
    [[nodiscard]] CheckpointTwin& twin() { return *twin_; }
    [[nodiscard]] storage::FileSystem& files() { return files_; }

    [[nodiscard]] const HardState& hard_state() const { return current(); }
    Result<void> save(const HardState& state);

    [[nodiscard]] storage::SnapshotInstaller& installer() { return *installer_; }
    /// The state that was put replaces log and checkpoint. After ErrorKind::kNoSpace call it again.
    Result<void> install(Zxid zxid);
    /// The repair from memory. Call close() afterwards.
    Result<void> rewrite(const storage::IntactHistory& history);

    /// The state as a leader streams it to a learner.
    [[nodiscard]] static std::string stream_of(const Images& images);

private:
    [[nodiscard]] Result<storage::Generations> format_if_unused();
    [[nodiscard]] storage::Generations generations(std::uint64_t identity);
    Result<std::unique_ptr<storage::CheckpointStore>> open_twin(const storage::CheckpointOptions& options,
                                                                const storage::CheckpointVisitor& visitor,
                                                                storage::CheckpointSummary& summary);
    Result<Opened> recover();
    Result<void> repair(zab::Fault fault, const std::string& why);
    void use(storage::OpenGeneration opened);
    Result<void> save_stored(const storage::StoredHardState& state);
    [[nodiscard]] const storage::StoredHardState& current() const {
        return pretended_ ? *pretended_ : hard_state_->current();
    }

    Stage& stage_;
    StoreOptions options_;
    Disk disk_;
    PlantedFiles files_;                // the disk, perhaps with a planted bug
    std::deque<CheckpointTwin> twins_;  // all that the disk ever had
    std::optional<Image> image_;
    bool distrusted_ = false;
    bool damaged_ = false;  // at any time
    struct Quarantine {
        std::string why;
        storage::Generation generation = 0;
    };
    std::optional<Quarantine> quarantine_;  // begun by a start that may have failed

    std::unique_ptr<storage::HardStateFile> hard_state_;
    std::optional<storage::StoredHardState> pretended_;  // planted bug: not on the disk
    std::uint64_t generation_ = 0;
    std::unique_ptr<storage::LogWriter> log_;
    std::unique_ptr<storage::CheckpointWriter> checkpoint_;
    CheckpointTwin* twin_ = nullptr;
    std::unique_ptr<storage::SnapshotInstaller> installer_;
};

}  // namespace zabd::sim
