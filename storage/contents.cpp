#include "storage/contents.hpp"

#include "storage/checkpoint/spare_directory.hpp"
#include "storage/hard_state.hpp"
#include "storage/log/format.hpp"
#include "storage/zookeeper/directory.hpp"

#include <algorithm>
#include <functional>

namespace zabd::storage {

Result<std::set<Generation>> generations_in(Volume& files, const Layout& layout) {
    std::set<Generation> found;
    for (const auto& side : layout.sides()) {
        const auto names = ZABD_TRY(files.list_if_present(side.home()));
        for (std::string_view name : names) {
            if (name.ends_with(kSpareSuffix)) name.remove_suffix(kSpareSuffix.size());
            if (const auto generation = Layout::generation_of(name)) found.insert(*generation);
        }
    }
    return found;
}

Result<std::vector<Layout>> quarantines_in(Volume& files, const Layout& layout) {
    const auto names = ZABD_TRY(files.list_if_present(layout.home()));
    std::set<std::uint64_t, std::greater<>> numbers;
    for (const auto& name : names)
        if (const auto number = Layout::quarantine_of(name)) numbers.insert(*number);
    std::vector<Layout> quarantines;
    quarantines.reserve(numbers.size());
    for (const auto number : numbers) quarantines.push_back(layout.quarantine(number));
    return quarantines;
}

Result<std::filesystem::path> data_set_aside(Volume& files, const Layout& layout) {
    const auto has_served = [&](const std::filesystem::path& home) {
        const auto former = Layout::of_homes(home, home);
        if (const auto found = read_hard_state(files, former.hard_state()))
            return found->newest.state.has_history || found->newest.state.current_epoch != 0;
        return holds_data(files, former).value_or(false) || holds_data(files, home).value_or(false);
    };
    for (const auto& side : layout.sides()) {
        const auto names = ZABD_TRY(files.list_if_present(side.root()));
        for (const auto& name : names) {
            auto entry = side.root() / name;
            const bool is_retired = entry.string().starts_with(side.retired_standalone().string());
            if (entry != side.home() && !is_retired && has_served(entry)) return entry;
        }
        // There `mv zabd.old zabd` puts them, once a start has created zabd/ anew.
        const auto inside = ZABD_TRY(files.list_if_present(side.home()));
        for (const auto& name : inside) {
            auto entry = side.home() / name;
            if (files.exists(Layout::of_homes(entry, entry).format()).value_or(false) && has_served(entry))
                return entry;
        }
    }
    return std::filesystem::path();
}

Result<std::size_t> count_segments(Volume& files, const std::filesystem::path& log) {
    const auto names = ZABD_TRY(files.list_if_present(log));
    return std::ranges::count_if(names, [](const auto& name) { return segment_number(name).has_value(); });
}

Result<std::optional<Generation>> newest_with_log(Volume& files, const Layout& layout) {
    const auto generations = ZABD_TRY(generations_in(files, layout));
    for (auto generation = generations.rbegin(); generation != generations.rend(); ++generation) {
        const auto segments = ZABD_TRY(count_segments(files, layout.log(*generation)));
        if (segments != 0) return *generation;
    }
    return std::nullopt;
}

Result<bool> holds_data(Volume& files, const std::filesystem::path& directory) {
    const auto kind = ZABD_TRY(files.kind_of(directory));
    if (kind != EntryKind::kDirectory) return false;
    const auto names = ZABD_TRY(files.list(directory));
    return std::ranges::any_of(names, [](const std::string& name) {
        return segment_number(name) || name == "data.mdb" || name == "head" || zxid_of_name(kSnapshotKind, name) ||
               zxid_of_name(kLogKind, name);
    });
}

Result<bool> holds_data(Volume& files, const Layout& layout) {
    const auto generations = ZABD_TRY(generations_in(files, layout));
    for (const auto generation : generations)
        for (const auto& directory : {layout.log(generation), layout.checkpoint(generation)})
            if (auto holds = holds_data(files, directory); !holds || *holds) return holds;
    return false;
}

}  // namespace zabd::storage
