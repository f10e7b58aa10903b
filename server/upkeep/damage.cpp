#include "server/upkeep/damage.hpp"

#include "backup/new_history.hpp"
#include "base/text.hpp"
#include "server/config/stored_members.hpp"
#include "server/upkeep/stored_state.hpp"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace zabd::server {
namespace {

std::string advice_for(const Config& config, bool alone) {
    if (!alone) {
        return "If a majority of the other members has its data, move zabd/ out of this member's dataDir and "
               "dataLogDir, and start it again. Do not restore a backup on it alone. If no majority has, see zabd "
               "recover";
    }
    const auto member = config.file.empty() ? config.data_dir : std::filesystem::path(config.file);
    return fmt::format("`zabd recover --members {}` shows what is whole, and can save it. Or restore a backup",
                       member.string());
}

/// Empty if they cannot be read.
std::string stored_members_of(const Config& config) {
    const auto file =
        storage::HardStateFile::open(storage::real_file_system(), config.data_dir / "zabd" / "hard-state", {});
    return file ? (*file)->current().members : "";
}

/// Returns where the former files are. `state` is an ImportedState or a Core.
Result<std::filesystem::path> write_anew(const Config& config, const auto& state, Zxid zxid) {
    const auto target = storage::NewDirectory::replace(config.data_dir, config.log_dir);
    if (!target) return std::unexpected(target.error());
    auto written = backup::put_state(state, **target);
    if (written) written = (*target)->finish_same_history(zxid);
    if (!written) return std::unexpected(written.error());
    return (*target)->quarantine();
}

}  // namespace

Result<void> mend_or_advise(const Config& config, const Error& damage) {
    const bool alone = votes_alone(config, stored_members_of(config));
    const auto stored = alone ? read_stored_state({config.data_dir, config.log_dir}) : StoredState{};
    if (stored && stored->has_history() && stored->hard_state && stored->fits_format && stored->losses.empty()) {
        const auto zxid = stored->state->zxid();
        const auto former = write_anew(config, *stored->state, zxid);
        if (former) {
            spdlog::error(
                "the data were damaged: {}. That part was not needed: the state at zxid={} is written anew. Check the "
                "disk. The former files are in {}",
                damage.where, hex(zxid), former->string());
            return {};
        }
        if (former.error().code != ErrorKind::kDamaged) return std::unexpected(former.error());
    }
    return failure(damage.code, fmt::format("{}{} Nothing was changed. {}", damage.where,
                                            damage.where.ends_with('?') ? "" : ".", advice_for(config, alone)));
}

std::string advice_while_running(const Config& config) {
    if (!votes_alone(config)) return "This member needs the state of the others";
    return "The tree in memory is whole, and an orderly stop writes it beside the damaged files. Save it with "
           "zabctl export in case the disk fails at that, and restart the server";
}

Result<void> save_from_memory(const Config& config, const core::Core& core) {
    const auto zxid = core.zxid_applied();
    const auto former = write_anew(config, core, zxid);
    if (!former) return std::unexpected(former.error());
    spdlog::warn("the data were damaged: the state at zxid={} is written anew from memory. The former files are in {}",
                 hex(zxid), former->string());
    return {};
}

}  // namespace zabd::server
