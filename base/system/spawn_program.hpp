// Starts a program without a fork, which would copy the page tables of a large tree.
//
// Effects   By default the child inherits all that an exec keeps. The caller reaps it.
// Errors    The errno, also that of a failed exec.
#pragma once

#include <sys/types.h>

#include <expected>
#include <filesystem>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace zabd {

struct Redirection {
    int descriptor;  // the child's
    /// One of our descriptors, or a file: standard input reads it, and the others append to it.
    std::variant<int, std::filesystem::path> to;
};

struct SpawnOptions {
    std::vector<std::string> arguments;                     // the first is looked up in PATH
    std::optional<std::vector<std::string>> environment{};  // NAME=value
    std::vector<Redirection> redirections{};                // carried out in this order
    std::optional<int> close_from{};                        // then this descriptor and all above it are closed
    std::filesystem::path directory{};
    bool resets_signals = false;  // none is blocked, and SIGPIPE has its default action
    bool has_own_group = false;
};

[[nodiscard]] std::expected<pid_t, int> spawn_program(SpawnOptions options);

}  // namespace zabd
