// Runs the system's tools and zabd's own programs, without a shell.
//
// They get an environment of their own, so that they act alike under sudo, cron and any user's settings.
#pragma once

#include "programs/setup/files.hpp"
#include "storage/backup/store/environment.hpp"

#include <string>
#include <vector>

namespace zabd::setup {

using Words = std::vector<std::string>;

struct Finished {
    int code = 0;
    std::string output{};
    std::string messages{};  // standard error, without the last line end
};

Result<Finished> run_program(const Words& words, backup::Variables variables = {});
/// An exit code other than 0 is an error, with the command and all that it has printed.
Result<Finished> run_checked(const Words& words, backup::Variables variables = {});

/// zabd or zabctl, in the directory of the running program.
[[nodiscard]] Path own_program(const char* name);

}  // namespace zabd::setup
