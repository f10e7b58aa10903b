// Runs rclone for one store, with arguments and no shell, and tells what its failures mean.
//
// Errors    ErrorKind::kCorrupt: a file cannot be decrypted. ErrorKind::kIo: it is missing, or the store has failed.
//           The latter stays in check(), as does ErrorKind::kBadConfig, and rclone is not run again.
#pragma once

#include "storage/backup/store/child_program.hpp"
#include "storage/backup/store/open.hpp"

#include <memory>
#include <span>
#include <string>
#include <vector>

namespace zabd::backup {

class Rclone {
public:
    Rclone(const std::string& address, const StoreOptions& options);

    /// rclone's argument for the store, or for a file in it.
    [[nodiscard]] std::string remote(const std::string& name = {}) const { return remote_ + name; }

    /// The output, whose last read fails if rclone does. It must not outlive this object. `subject` begins errors.
    /// With `names`, rclone works on these files, and lists nothing.
    Result<std::unique_ptr<storage::Input>> start(std::string subject, std::vector<std::string> arguments,
                                                  std::span<const std::string> names = {});
    Result<std::string> run(std::string subject, std::vector<std::string> arguments,
                            std::span<const std::string> names = {});

    [[nodiscard]] Result<void> check() const { return state_; }
    std::unexpected<Error> fail(Error error);

private:
    class Output;
    Result<void> prepare(const std::string& address, const StoreOptions& options);
    Result<void> obscure_password(const std::string& subject);
    Result<std::unique_ptr<storage::Input>> spawn(std::string subject, std::vector<std::string> arguments,
                                                  std::string input);

    const std::atomic<bool>* stopping_;
    Variables variables_;
    std::string remote_;
    Result<void> state_;
};

}  // namespace zabd::backup
