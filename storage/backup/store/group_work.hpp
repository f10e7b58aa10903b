// How much a process group has done, from /proc. It shows whether a program that prints nothing makes progress.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>

namespace zabd::backup {

/// The bytes that its members have read and written, and 512 for each tick of CPU time. nullopt: /proc does not tell.
[[nodiscard]] std::optional<std::int64_t> work_of_group(pid_t group);

}  // namespace zabd::backup
