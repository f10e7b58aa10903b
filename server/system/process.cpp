#include "server/system/process.hpp"

#include "base/system/background_call.hpp"

#include <pwd.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <limits>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

namespace zabd::server {
namespace {

constexpr std::uint64_t kMegabyte = 1 << 20;

constexpr std::uint64_t kNoLimit = std::numeric_limits<std::uint64_t>::max();

struct Resident {
    std::uint64_t all = 0;
    std::uint64_t of_files = 0;
};

Resident resident(const std::string& process = "self") {
    std::uint64_t program_pages = 0;
    Resident pages;
    std::ifstream{"/proc/" + process + "/statm"} >> program_pages >> pages.all >> pages.of_files;
    const auto page_bytes = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
    return {pages.all * page_bytes, pages.of_files * page_bytes};
}

std::uint64_t soft_limit(int resource) {
    rlimit limit{};
    return ::getrlimit(resource, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY ? kNoLimit : limit.rlim_cur;
}

/// kNoLimit if there is no such file, or if it says "max" or -1.
std::uint64_t limit_in(const std::filesystem::path& file) {
    std::int64_t limit = 0;
    return std::ifstream(file) >> limit && limit >= 0 ? limit : kNoLimit;
}

/// The lowest `limit_of(directory)` of the process's cgroups with that controller, and of all above them. A container
/// sees its own at the top, whatever the path says.
std::uint64_t lowest_limit(const std::filesystem::path& root, std::string_view controller, const auto& limit_of) {
    auto lowest = kNoLimit;
    std::ifstream groups(root / "proc/self/cgroup");
    for (std::string id, controllers, path;
         std::getline(groups, id, ':') && std::getline(groups, controllers, ':') && std::getline(groups, path);) {
        if (!controllers.empty() && !controllers.contains(controller)) continue;
        for (std::filesystem::path group = path;; group = group.parent_path()) {
            lowest = std::min(lowest, limit_of(root / "sys/fs/cgroup" / controllers / group.relative_path()));
            if (!group.has_relative_path()) break;
        }
    }
    return lowest;
}

/// Version 1 also shows the limits of ancestors that a container cannot see.
std::uint64_t inherited_limit(const std::filesystem::path& group) {
    std::ifstream statistics(group / "memory.stat");
    std::string name;
    for (std::uint64_t bytes = 0; statistics >> name >> bytes;)
        if (name == "hierarchical_memory_limit") return bytes;
    return kNoLimit;
}

}  // namespace

std::uint64_t cgroup_memory_limit(const std::filesystem::path& root) {
    return lowest_limit(root, "memory", [](const std::filesystem::path& group) {
        return std::min({limit_in(group / "memory.max"), limit_in(group / "memory.high"),
                         limit_in(group / "memory.limit_in_bytes"), inherited_limit(group)});
    });
}

std::uint64_t cgroup_cpu_limit(const std::filesystem::path& root) {
    return lowest_limit(root, "cpu", [](const std::filesystem::path& group) {
        std::uint64_t quota = 0;
        std::uint64_t period = 0;
        if (!(std::ifstream(group / "cpu.max") >> quota >> period)) {
            quota = limit_in(group / "cpu.cfs_quota_us");
            period = limit_in(group / "cpu.cfs_period_us");
        }
        return quota == kNoLimit || period == 0 ? kNoLimit : (quota - 1) / period + 1;
    });
}

unsigned cpu_limit() {
    cpu_set_t allowed;
    const bool known = ::sched_getaffinity(0, sizeof allowed, &allowed) == 0;
    const std::uint64_t cpus = known ? CPU_COUNT(&allowed) : ::get_nprocs();
    return static_cast<unsigned>(std::min(cpus, cgroup_cpu_limit("/")));
}

std::uint64_t resident_bytes() { return resident().all; }

std::uint64_t private_bytes(pid_t process) {
    const auto bytes = resident(process == 0 ? "self" : std::to_string(process));
    return bytes.all - bytes.of_files;
}

std::uint64_t available_bytes() {
    std::ifstream lines("/proc/meminfo");
    std::string name, unit;
    for (std::uint64_t kibibytes = 0; std::getline(lines >> name >> kibibytes, unit);)
        if (name == "MemAvailable:") return kibibytes << 10;
    return kNoLimit;
}

config::MemoryLimit memory_limit() {
    config::MemoryLimit lowest{kNoLimit / 2, "none"};
    const auto consider = [&](std::uint64_t bytes, const char* source) {
        if (bytes < lowest.bytes) lowest = {bytes, source};
    };
    if (struct sysinfo machine{}; ::sysinfo(&machine) == 0)
        consider(std::uint64_t{machine.totalram} * machine.mem_unit, "machine");
    consider(cgroup_memory_limit("/"), "cgroup");
    // These two limit address space. Each thread's stack and heap take some that it never uses, and the checkpoint is
    // mapped.
    const auto usable = [](std::uint64_t limit) {
        return std::max(limit - std::min(limit, 512 * kMegabyte), limit / 4);
    };
    if (const auto data = soft_limit(RLIMIT_DATA); data != kNoLimit) consider(usable(data), "ulimit -d");
    if (const auto space = soft_limit(RLIMIT_AS); space != kNoLimit) consider(usable(space) / 4, "ulimit -v");
    return lowest;
}

std::size_t descriptor_limit() { return std::min<std::uint64_t>(soft_limit(RLIMIT_NOFILE), std::uint64_t{1} << 30); }

WallTime wall_now() {
    return WallTime{std::chrono::duration_cast<Millis>(std::chrono::system_clock::now().time_since_epoch()).count()};
}

void raise_descriptor_limit() {
    rlimit limit{};
    if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
    limit.rlim_cur = limit.rlim_max;
    ::setrlimit(RLIMIT_NOFILE, &limit);  // on failure the limit stays as it is
}

std::size_t open_descriptors() {
    std::error_code error;
    std::size_t count = 0;
    for (std::filesystem::directory_iterator entry{"/proc/self/fd", error}, end; !error && entry != end;
         entry.increment(error)) {
        ++count;
    }
    return count;
}

Environment environment() {
    Environment environment;
    utsname system{};
    if (::uname(&system) == 0) {
        environment.host_name = system.nodename;
        environment.os_name = system.sysname;
        environment.os_arch = system.machine;
        environment.os_version = system.release;
    }
    // Looked up once, because the user database may be on a server that hangs.
    static const BackgroundCall<std::pair<std::string, std::string>> kUser([] {
        const passwd* user = ::getpwuid(::getuid());
        return std::pair<std::string, std::string>(user ? user->pw_name : "", user ? user->pw_dir : "");
    });
    if (kUser.done_within(std::chrono::milliseconds(250)))
        std::tie(environment.user_name, environment.user_home) = kUser.result();
    std::error_code error;
    environment.user_dir = std::filesystem::current_path(error).string();
    struct sysinfo memory{};
    if (::sysinfo(&memory) == 0) {
        environment.memory_free_mb = memory.freeram * memory.mem_unit / kMegabyte;
        environment.memory_max_mb = memory.totalram * memory.mem_unit / kMegabyte;
    }
    environment.memory_total_mb = resident_bytes() / kMegabyte;
    return environment;
}

}  // namespace zabd::server
