#include "server/system/process.hpp"

#include "tests/catch.hpp"
#include "tests/unit/storage/temporary_directory.hpp"

#include <fstream>
#include <map>

namespace zabd::server {

TEST_CASE("every limit of a cgroup and its ancestors counts", "[server][budgets]") {
    const auto [groups, file, text] = GENERATE(table<std::string, std::string, std::string>({
        {"0::/a/b", "a/b/memory.high", "4096"},
        {"0::/a/b", "a/memory.max", "4096"},
        {"0::/not/visible", "memory.high", "4096"},
        {"5:cpu:/\n4:memory:/a/b:c\n0::/", "memory/a/b:c/memory.limit_in_bytes", "4096"},
        {"4:cpu,memory:/a/b", "cpu,memory/a/memory.limit_in_bytes", "4096"},
        {"4:memory:/task/container", "memory/memory.stat", "rss 1\nhierarchical_memory_limit 4096"},
    }));
    CAPTURE(file);
    const storage::TemporaryDirectory root;
    for (const auto& [name, content] : std::map<std::string, std::string>{
             {"proc/self/cgroup", groups}, {"sys/fs/cgroup/a/b/memory.max", "max"}, {"sys/fs/cgroup/" + file, text}}) {
        std::filesystem::create_directories((root.path() / name).parent_path());
        std::ofstream(root.path() / name) << content << '\n';
    }
    CHECK(cgroup_memory_limit(root.path()) == 4096);
}

TEST_CASE("a CPU quota is found in both versions of cgroups, and rounded up", "[server][budgets]") {
    const auto [groups, cpus] = GENERATE(table<std::string, std::uint64_t>(
        {{"0::/a/b", 3}, {"0::/", UINT64_MAX}, {"3:cpu,cpuacct:/a", 1}, {"3:cpu,cpuacct:/", UINT64_MAX}}));
    const storage::TemporaryDirectory root;
    for (const auto& [name, content] :
         std::map<std::string, std::string>{{"proc/self/cgroup", groups},
                                            {"sys/fs/cgroup/a/cpu.max", "250000 100000"},
                                            {"sys/fs/cgroup/a/b/cpu.max", "max 100000"},
                                            {"sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "-1"},
                                            {"sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000"},
                                            {"sys/fs/cgroup/cpu,cpuacct/a/cpu.cfs_quota_us", "100000"},
                                            {"sys/fs/cgroup/cpu,cpuacct/a/cpu.cfs_period_us", "100000"}}) {
        std::filesystem::create_directories((root.path() / name).parent_path());
        std::ofstream(root.path() / name) << content << '\n';
    }
    CHECK(cgroup_cpu_limit(root.path()) == cpus);
}

}  // namespace zabd::server
