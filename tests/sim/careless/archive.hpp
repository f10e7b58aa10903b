// The archive that all machines of a world share, as far as a starting server looks at it: names and headers.
#pragma once

#include "storage/backup/archive_ends.hpp"
#include "tests/sim/server.hpp"
#include "zab/ensemble_id.hpp"

#include <map>
#include <ranges>
#include <vector>

namespace zabd::sim::careless {

class Archive {
public:
    /// The server archives what it has now, if it serves.
    void add(Server& server) {
        if (!server.up() || !server.status().serving) return;
        const auto last = server.status().zxid_logged;
        const backup::Header header{.server = static_cast<std::int32_t>(server.id()),
                                    .to = {.zxid = last, .time_ms = std::to_underlying(server.now().wall)},
                                    .lineage = zab::lineage_of(server.hard_state(), last),
                                    .timelines = server.hard_state().timelines};
        files_.emplace(backup::Name::of(header), header);
    }

    [[nodiscard]] core::ArchiveRead read(const HardState& state, Zxid last, bool votes_alone) const {
        const auto names = files_ | std::views::keys;
        const auto header_of = [this](const backup::Name& name) { return Result<backup::Header>(files_.at(name)); };
        return backup::read_ends(std::vector(names.begin(), names.end()), header_of,
                                 {zab::lineage_of(state, last).id, last, votes_alone})
            .value();
    }

private:
    std::map<backup::Name, backup::Header> files_;
};

}  // namespace zabd::sim::careless
