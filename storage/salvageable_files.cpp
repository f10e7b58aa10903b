#include "storage/salvageable_files.hpp"

#include "storage/data_dir.hpp"
#include "storage/generations.hpp"
#include "storage/hard_state.hpp"

#include <algorithm>

namespace zabd::storage {

namespace fs = std::filesystem;

namespace {

fs::path with_generations(const fs::path& root) {
    std::error_code ignored;
    return fs::is_directory(root / "zabd", ignored) ? root / "zabd" : root;
}

}  // namespace

Result<std::optional<SalvageableFiles>> find_salvageable_files(const DataPlace& place) {
    const auto own = with_generations(place.root), log = with_generations(place.log_root);
    const auto directories = generations_in(own);
    if (directories.empty() && generations_in(log).empty()) return std::nullopt;
    const auto root = own.filename() == "zabd" ? own.parent_path() : own;
    ZABD_TRY(check_unlocked(root));
    const auto identity = identity_in_format(root);
    if (!identity && identity.error().code != ErrorKind::kCorrupt) return std::unexpected(identity.error());

    auto generation = newest_with_log(log);
    auto found = read_hard_state(real_file_system(), own / "hard-state");
    if (found && found->may_be_outdated && generation > found->newest.state.generation)
        found = failure(ErrorKind::kCorrupt, (own / "hard-state").string() + ": corrupt: it is older than the log");
    if (found) generation = found->newest.state.generation;
    if (!generation)
        for (const auto& directory : directories)
            generation = std::max(generation, generation_of(directory.filename()));

    SalvageableFiles salvaged{.checkpoint = own / generation_name(kCheckpointDirectory, generation.value_or(0)),
                              .log = log / generation_name(kLogDirectory, generation.value_or(0))};
    if (identity && *identity) salvaged.identity = **identity + generation.value_or(0);
    if (found) salvaged.hard_state = found->newest.state;
    if (!found) salvaged.hard_state = failure(ErrorKind::kCorrupt, found.error().where);
    return salvaged;
}

std::vector<DataPlace> quarantines_of(const DataPlace& place) {
    auto names = real_file_system().list(place.root / "zabd").value_or(std::vector<std::string>());
    std::erase_if(names, [](const std::string& name) { return !name.starts_with("quarantine-"); });
    std::ranges::stable_sort(names, {}, &std::string::size);  // by number
    std::vector<DataPlace> places;
    for (auto name = names.rbegin(); name != names.rend(); ++name)
        places.push_back({place.root / "zabd" / *name, place.log_root / "zabd" / *name});
    return places;
}

}  // namespace zabd::storage
