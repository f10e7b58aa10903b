// Uses an archive's store as a member will: in a process of its own, with no variables but those of the environment file.
//
// Why       The caller's AWS_* variables, ~/.aws and rclone.conf would make credentials work that the server lacks.
#pragma once

#include "programs/setup/files.hpp"

#include <string>

namespace zabd::setup {

/// The subcommand that such a process runs. It prints the outcome of perform().
inline constexpr auto kStoreCommand = "use-store";

struct StoreTask {
    static constexpr auto kCheckRclone = "check-rclone";
    static constexpr auto kProve = "prove";
    static constexpr auto kFindFiles = "find-files";  // answers with the name of one, or with nothing

    std::string action;
    std::string place;
    Path environment_file{};
    int seconds_max = 0;  // 0: the store's own limits end it
};

/// In this process.
Result<std::string> perform(const StoreTask& task);
/// The service's user must exist.
Result<std::string> perform_as_service(const StoreTask& task);
/// For a machine that may be no member, so that its home directories and its role in a cloud do not count.
Result<std::string> perform_elsewhere(const StoreTask& task);

}  // namespace zabd::setup
