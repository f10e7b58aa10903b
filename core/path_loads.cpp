#include "core/path_loads.hpp"

#include <algorithm>

namespace zabd::core {

void PathLoads::count(std::string_view path, bool write, std::size_t bytes) {
    if (path.size() > kPathBytesMax) return;
    const auto place = place_of(path);
    ++ranks_[place].uses;
    ++(write ? loads_[place].writes : loads_[place].reads);
    loads_[place].bytes += bytes;
}

std::size_t PathLoads::place_of(std::string_view path) {
    const auto hash = std::hash<std::string_view>{}(path);
    std::size_t place = 0;
    auto least = UINT64_MAX;
    for (std::size_t i = 0; i < ranks_.size(); ++i) {
        if (ranks_[i].hash == hash && loads_[i].path == path) return i;
        if (ranks_[i].uses < least) place = i, least = ranks_[i].uses;
    }
    if (loads_.size() < kPathsMax) {
        place = loads_.size();
        loads_.emplace_back();
        ranks_.emplace_back();
    }
    loads_[place] = {.path = std::string(path)};
    ranks_[place].hash = hash;
    return place;
}

std::vector<PathLoad> PathLoads::top() const {
    std::vector<PathLoad> all;
    all.reserve(loads_.size());
    for (const auto& load : loads_)
        all.push_back(
            {load.path, load.reads * kSampleInterval, load.writes * kSampleInterval, load.bytes * kSampleInterval});
    std::ranges::sort(all, [](const PathLoad& left, const PathLoad& right) {
        const auto uses = [](const PathLoad& load) { return load.reads + load.writes; };
        return uses(left) != uses(right) ? uses(left) > uses(right) : left.path < right.path;
    });
    return all;
}

}  // namespace zabd::core
