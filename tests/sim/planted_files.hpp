// A file system between the storage and its disk, in which bugs can be planted.
#pragma once

#include "storage/disk/file.hpp"
#include "tests/sim/planted_bugs.hpp"

namespace zabd::sim {

class PlantedFiles final : public storage::Volume {
public:
    PlantedFiles(storage::Volume& disk, Planted planted) : disk_(disk), planted_(planted) {}

    Result<std::unique_ptr<storage::File>> open(const std::filesystem::path& path) override;
    Result<std::unique_ptr<storage::File>> create(const std::filesystem::path& path, bool secret) override;
    Result<void> rename(const std::filesystem::path& from, const std::filesystem::path& to) override {
        return disk_.rename(from, to);
    }
    Result<void> remove(const std::filesystem::path& path) override { return disk_.remove(path); }
    Result<void> sync_directory(const std::filesystem::path& directory) override {
        if (planted_.is(Bug::kDirectorySyncSkipped)) return {};
        return disk_.sync_directory(directory);
    }
    Result<std::vector<std::string>> list(const std::filesystem::path& directory) override {
        return disk_.list(directory);
    }
    Result<storage::EntryKind> kind_of(const std::filesystem::path& path) override {
        const auto kind = disk_.kind_of(path);
        return planted_.is(Bug::kErrorMeansMissing) ? kind.value_or(storage::EntryKind::kMissing) : kind;
    }
    Result<void> make_directory(const std::filesystem::path& path) override { return disk_.make_directory(path); }
    Result<void> move_directory(const std::filesystem::path& from, const std::filesystem::path& to) override {
        return disk_.move_directory(from, to);
    }
    Result<void> remove_tree(const std::filesystem::path& path) override { return disk_.remove_tree(path); }

private:
    Result<std::unique_ptr<storage::File>> wrapped(Result<std::unique_ptr<storage::File>> file) const;

    storage::Volume& disk_;
    Planted planted_;
};

/// Planted bug: corrects the checksums of the last batch of the log, so that it is accepted although it is torn.
void accept_torn_tail(storage::FileSystem& disk, const std::filesystem::path& directory);

}  // namespace zabd::sim
