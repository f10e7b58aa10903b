// A file system for a thread that may be abandoned while one of its calls hangs.
//
// After revoke(), no further name is opened, made, changed or removed through it, whenever that thread wakes up.
// Another thread or process may use the same directories by then.
#pragma once

#include "storage/disk/file.hpp"

#include <atomic>

namespace zabd::server {

class RevocableFiles final : public storage::FileSystem {
    using Path = std::filesystem::path;
    using Opened = Result<std::unique_ptr<storage::File>>;

public:
    explicit RevocableFiles(storage::FileSystem& files) : files_(files) {}

    /// Thread-safe.
    void revoke() { revoked_ = true; }

    Opened open(const Path& path) override { return revoked_ ? refusal() : files_.open(path); }
    Opened open_to_read(const Path& path) override { return revoked_ ? refusal() : files_.open_to_read(path); }
    Opened create(const Path& path, bool secret) override { return revoked_ ? refusal() : files_.create(path, secret); }
    Result<void> rename(const Path& from, const Path& to) override {
        return revoked_ ? refusal() : files_.rename(from, to);
    }
    Result<void> remove(const Path& path) override { return revoked_ ? refusal() : files_.remove(path); }
    Result<void> sync_directory(const Path& path) override {
        return revoked_ ? refusal() : files_.sync_directory(path);
    }
    Result<std::vector<std::string>> list(const Path& path) override {
        return revoked_ ? refusal() : files_.list(path);
    }

private:
    static std::unexpected<Error> refusal() { return failure(ErrorKind::kInUse, "the server has stopped"); }

    storage::FileSystem& files_;
    std::atomic<bool> revoked_ = false;
};

}  // namespace zabd::server
