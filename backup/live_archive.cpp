#include "backup/live_archive.hpp"

namespace zabd::backup {

Result<void> LiveArchive::attempt(const std::function<bool(const Catalog&)>& work) const {
    constexpr int kFailuresMax = 5;
    auto reading = options;
    for (int failures = 0;;) {
        const auto catalog = Catalog::open(files, place, reading);
        if (!catalog) return std::unexpected(catalog.error());
        const auto needs_all_headers = [&] {
            return !reading.all_headers &&
                   (catalog->has_seen_fork() || (wanted && catalog->branches_of(*wanted).empty()));
        };
        const bool succeeded = !needs_all_headers() && work(*catalog);
        if (needs_all_headers()) {
            reading.all_headers = true;
        } else if (succeeded || ++failures == kFailuresMax || !catalog->is_outdated()) {
            return {};
        }
    }
}

}  // namespace zabd::backup
