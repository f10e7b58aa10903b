#include "programs/zabd/configured_archive.hpp"

#include "base/text.hpp"
#include "server/maintenance/stored_state.hpp"
#include "storage/backup/listing.hpp"
#include "storage/backup/store/open.hpp"
#include "storage/data_dir.hpp"
#include "zab/ensemble_id.hpp"

#include <fmt/format.h>

#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <optional>
#include <utility>

namespace zabd::programs {

Result<Stores> stores_of(const config::BackupConfig& config, const std::string& place) {
    Stores stores;
    const std::vector configured{config.archive_directory.string(), config.archive_store};
    for (const auto& one : place.empty() ? configured : std::vector{place})
        if (!one.empty())
            stores.push_back(backup::open_store(one, {.environment_file = config.archive_environment_file}));
    if (!stores.empty()) return stores;
    return failure(ErrorKind::kBadConfig,
                   "name a backup or an archive, or a zoo.cfg with zabd.archive.store or zabd.archive.directory");
}

Result<std::unique_ptr<backup::Store>> furthest_of(Stores stores) {
    auto* best = &stores.back();
    if (stores.size() == 1) return std::move(*best);
    std::optional<Zxid> highest;
    for (auto& store : stores) {
        const auto names = store->list();
        if (const auto state = store->check(); !state)
            return failure(state.error().code, state.error().where + ". To do without it, give --from");
        const auto end = backup::Listing::of(names.value_or(std::vector<std::string>())).highest();
        const auto finding = store->traits().place + (end ? ": ends with zxid=" + hex(*end) : ": has no archive");
        std::cerr << (names ? finding : names.error().where) << '\n';
        if (end <= highest) continue;
        highest = end;
        best = &store;
    }
    std::cerr << "using " << (*best)->traits().place << "; --from chooses another\n";
    return std::move(*best);
}

backup::RecordPlace record_place(const backup::Store& store, const std::string& config_file) {
    const auto variable = [](const char* name) {
        const char* value = std::getenv(name);
        return std::string(value == nullptr ? "" : value);
    };
    const auto real = [](const std::string& path) {
        std::error_code ignored;
        return std::filesystem::canonical(path, ignored).string();
    };
    // The same address means another bucket at another endpoint, which either the environment or zoo.cfg leads to.
    const auto& address = store.traits().place;
    backup::RecordPlace place{.archive = fmt::format("{}\n{}\n{}\n{}\n{}", address, real(address), real(config_file),
                                                     variable("AWS_ENDPOINT_URL"), variable("RCLONE_CONFIG"))};
    if (const auto home = variable("HOME"); !home.empty()) place.directory = home + "/.cache/zabd/verify";
    if (const auto cache = variable("XDG_CACHE_HOME"); !cache.empty()) place.directory = cache + "/zabd/verify";
    return place;
}

Result<backup::ReplacedData> data_to_replace(const storage::Layout& layout) {
    for (const auto& side : layout.sides())
        if (const auto free = storage::check_unlocked(side); !free && free.error().code == ErrorKind::kInUse)
            return failure(ErrorKind::kInUse, free.error().where + ". Stop all members first: systemctl stop zabd");
    const auto stored = server::read_stored_state(layout);
    if (!stored || !stored->state || !stored->hard_state) return backup::ReplacedData();
    const auto zxid = stored->state->zxid();
    return backup::ReplacedData{zab::lineage_of(*stored->hard_state, zxid).id, zxid,
                                stored->hard_state->accepted_epoch};
}

}  // namespace zabd::programs
