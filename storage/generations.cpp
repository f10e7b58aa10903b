#include "storage/generations.hpp"

#include "base/number.hpp"
#include "storage/checkpoint/spare_directory.hpp"
#include "storage/disk/file.hpp"
#include "storage/log/format.hpp"

#include <algorithm>

namespace zabd::storage {

namespace fs = std::filesystem;

namespace {

std::vector<fs::path> entries_of(const fs::path& place, bool (*wanted)(const fs::path&)) {
    std::vector<fs::path> found;
    std::error_code error;
    for (auto entry = fs::directory_iterator(place, error); !error && entry != fs::directory_iterator();
         entry.increment(error)) {
        if (wanted(entry->path())) found.push_back(entry->path());
    }
    return found;
}

}  // namespace

std::string generation_name(std::string_view kind, std::uint64_t generation) {
    return std::string(kind) + (generation == 0 ? "" : "." + std::to_string(generation));
}

std::optional<std::uint64_t> generation_of(const std::string& name) {
    for (const auto kind : {kLogDirectory, kCheckpointDirectory}) {
        if (!name.starts_with(kind)) continue;
        const auto digits = std::string_view(name).substr(std::min(name.size(), kind.size() + 1));
        const auto generation = leading_number<std::uint64_t>(digits).value_or(0);
        if (generation_name(kind, generation) == name) return generation;
    }
    return std::nullopt;
}

std::vector<fs::path> generations_in(const fs::path& place) {
    return entries_of(place, [](const fs::path& path) { return generation_of(path.filename()).has_value(); });
}

std::vector<fs::path> spares_in(const fs::path& place) {
    return entries_of(
        place, [](const fs::path& path) { return path.extension() == kSpareSuffix && generation_of(path.stem()); });
}

bool has_segment(const fs::path& log_directory) {
    const auto names = real_file_system().list(log_directory);
    return names && std::ranges::any_of(*names, [](const auto& name) { return segment_number(name).has_value(); });
}

std::optional<std::uint64_t> newest_with_log(const fs::path& place) {
    std::optional<std::uint64_t> newest;
    for (const auto& directory : generations_in(place))
        if (has_segment(directory)) newest = std::max(newest, generation_of(directory.filename()));
    return newest;
}

}  // namespace zabd::storage
