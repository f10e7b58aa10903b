// Facts about this process and this machine, from the operating system.
#pragma once

#include "base/time.hpp"
#include "config/budgets.hpp"

#include <sys/types.h>

#include <filesystem>
#include <string>

namespace zabd::server {

/// The time of day, which may jump.
[[nodiscard]] WallTime wall_now();
/// Raises the limit of open file descriptors to the hard limit.
void raise_descriptor_limit();
[[nodiscard]] std::size_t descriptor_limit();
/// The lowest limit of the process's cgroups and their ancestors, by the files in proc and sys below `root`.
[[nodiscard]] std::uint64_t cgroup_memory_limit(const std::filesystem::path& root);
/// The lowest of the machine's memory, the limits of the process's cgroups, and what ulimit -d and -v leave for use.
[[nodiscard]] config::MemoryLimit memory_limit();
/// The lowest CPU quota of these cgroups, in CPUs and rounded up.
[[nodiscard]] std::uint64_t cgroup_cpu_limit(const std::filesystem::path& root);
/// How many CPUs the affinity mask and the cgroups allow; at least 1.
[[nodiscard]] unsigned cpu_limit();
/// Memory of this process that is in RAM. 0: unknown.
[[nodiscard]] std::uint64_t resident_bytes();
/// The same without pages of files, which the kernel takes back when it needs them. `process` 0: this one.
[[nodiscard]] std::uint64_t private_bytes(pid_t process = 0);
/// What the machine can give to programs without swapping. The highest number: unknown.
[[nodiscard]] std::uint64_t available_bytes();
/// Too slow for every turn of the event loop: it lists all descriptors.
[[nodiscard]] std::size_t open_descriptors();

struct Environment {
    std::string host_name, os_name, os_arch, os_version, user_name, user_home, user_dir;
    std::uint64_t memory_free_mb = 0, memory_max_mb = 0, memory_total_mb = 0;
};
[[nodiscard]] Environment environment();

}  // namespace zabd::server
