// A store that is a directory, or a single file in one. It is also what the simulator uses.
#pragma once

#include "storage/backup/store/store.hpp"

namespace zabd::backup {

class DirectoryStore : public Store {
public:
    /// `files` must outlive the object.
    DirectoryStore(storage::FileSystem& files, const std::filesystem::path& directory, const std::string& only = {})
        : Store({.place = only.empty() ? directory : directory / only,
                 .staging = directory,
                 .in_place = true,
                 .only = only}),
          files_(files) {}

    Result<void> put(const std::string&) override { return {}; }
    Result<std::unique_ptr<storage::Input>> get(const std::string& name, Part) override {
        return storage::open_input(files_, traits().staging / name);
    }
    Result<std::vector<std::string>> list() override { return files_.list(traits().staging); }
    [[nodiscard]] std::optional<ObjectInfo> info_of(const std::string& name) const override;
    Result<void> remove(std::span<const std::string> names) override;
    [[nodiscard]] bool was_just_written(const std::string& name) const override;

private:
    storage::FileSystem& files_;
};

}  // namespace zabd::backup
