#include "server/maintenance/repairs.hpp"

#include "base/text.hpp"
#include "config/stored_members.hpp"
#include "server/data/storage_shell.hpp"
#include "server/maintenance/stored_state.hpp"
#include "server/system/server_log.hpp"
#include "storage/data_dir.hpp"
#include "storage/disk/file_watch.hpp"
#include "storage/origin.hpp"

#include <fmt/format.h>

namespace zabd::server {
namespace {

std::string advice_for(const zab::Findings& found, const config::Config& config) {
    if (found.fault == zab::Fault::kDistrusted && !found.may_discard)
        return "It must not vote, and zabd.scrub.repair=false: start it with an empty directory";
    if (!found.votes_alone) {
        return "If a majority of the other members has its data, move zabd/ out of this member's dataDir and "
               "dataLogDir, and start it again. Do not restore a backup on it alone. If no majority has, see zabd "
               "recover";
    }
    const auto member = config.file.empty() ? config.data_dir : std::filesystem::path(config.file);
    return fmt::format("`zabd recover --members {}` shows what is intact, and can save it. Or restore a backup",
                       member.string());
}

/// Corruption is a finding, and gives an empty value. After any other error nothing is known.
template <class T>
Result<T> unless_corrupt(Result<T> read) {
    if (!read && read.error().code == ErrorKind::kCorrupt) return T{};
    return read;
}

}  // namespace

std::optional<storage::IntactHistory> history_in_memory(const core::Core& core, bool votes_alone) {
    auto tail = core.inspect().unapplied_records();
    if (!tail && votes_alone && core.inspect().status().serving)
        tail.emplace();  // it has acknowledged only what it has applied
    if (!tail) return std::nullopt;
    return storage::IntactHistory{[&core](const auto& visit) { core.inspect().for_each_images(visit); },
                                  core.inspect().zxid_applied(), std::move(*tail)};
}

void Repairs::note(zab::Fault fault, std::string why) {
    if (fault_) return;
    fault_ = fault;
    why_ = std::move(why) + '.';
    if (fault == zab::Fault::kSuspect) last_at_ = instant_of(std::chrono::steady_clock::now());
}

void Repairs::note(const core::DistrustData& verdict, bool fits_twice) {
    using enum core::DistrustData::Cause;
    note(zab::Fault::kDistrusted, verdict.why);
    if (verdict.cause != kStaleDirectory) last_at_ = instant_of(std::chrono::steady_clock::now());
    tree_diverged_ = verdict.cause == kDigestMismatch && fits_twice;
}

Result<void> Repairs::execute(const config::Config& config, const std::optional<Memory>& memory) {
    if (!fault_) return {};
    if (std::exchange(tree_diverged_, false))
        diverged_state_ = read_stored_state(config.layout()).value_or(StoredState{}).state;
    // A cleanup job that is still running would delete the new files too. Corruption may be the first sign of one.
    if (fault_ == zab::Fault::kRemoved || (fault_ == zab::Fault::kSuspect && votes_alone(config)))
        storage::wait_for_quiescence({config.layout().home(), config.layout().log_home()});
    auto done = memory ? from_memory(config, *memory) : from_files(config);
    if (done) fault_.reset();
    return done;
}

Result<void> Repairs::from_files(const config::Config& config) {
    const auto metadata = ZABD_TRY(unless_corrupt(read_closed_metadata(config.layout())));
    const bool alone = votes_alone(config, metadata ? metadata->hard_state.members : "");
    StoredState stored;
    if (alone) stored = ZABD_TRY(unless_corrupt(read_stored_state(config.layout())));       // it takes long
    if (!stored.hard_state && metadata) return std::unexpected(stored.hard_state.error());  // the disk fails at times
    const bool intact = stored.has_history() && stored.fits_format && stored.losses.empty();
    return act_on(
        {.copy = intact ? zab::IntactCopy::kInFiles : zab::IntactCopy::kNone,
         .votes_alone = alone,
         .knows_hard_state = metadata.has_value()},
        config, metadata.value_or(storage::Metadata{}),
        {[&](const auto& visit) { stored.state->for_each_images(visit); }, intact ? stored.state->zxid() : Zxid{}, {}});
}

Result<void> Repairs::from_memory(const config::Config& config, const Memory& memory) {
    const bool alone = votes_alone(config);
    const auto history = history_in_memory(memory.core, alone);
    return act_on({.copy = history ? zab::IntactCopy::kInMemory : zab::IntactCopy::kNone, .votes_alone = alone}, config,
                  memory.metadata, history.value_or(storage::IntactHistory{}));
}

Result<void> Repairs::act_on(zab::Findings found, const config::Config& config, storage::Metadata metadata,
                             const storage::IntactHistory& history) {
    using enum zab::Repair;
    found.fault = *fault_;
    found.may_discard = config.core.zab.repairs;
    const auto repair = zab::repair_for(found);
    if (repair == kLeave) return {};
    if (repair == kRefuse)
        return failure(ErrorKind::kCorrupt, why_ + " Nothing was changed. " + advice_for(found, config));
    const auto directory = ZABD_TRY(storage::DataDir::reclaim(config.layout(), metadata.identity));
    const storage::Generations generations(storage::real_file_system(), directory->layout(), metadata.identity,
                                           {.report = log_storage_change});
    const auto former = storage::replace_generation(generations, std::move(metadata.hard_state),
                                                    repair == kRewrite ? std::optional(history) : std::nullopt);
    if (!former)
        return failure(former.error().code == ErrorKind::kCorrupt ? ErrorKind::kIo : former.error().code,
                       why_ + " The repair has failed: " + former.error().where);
    if (found.copy == zab::IntactCopy::kInMemory) ZABD_TRY(storage::forget_origin(directory->layout()));
    if (found.fault != zab::Fault::kCorrupt) ++count_;
    if (repair == kRefetch) {
        log_error("{}{} Moved log and checkpoint to {}; the leader will send new ones",
                  found.fault == zab::Fault::kCorrupt ? "the data is corrupt: " : "", why_, former->string());
    } else if (found.copy == zab::IntactCopy::kInFiles) {
        log_error(
            "the data was corrupt: {} That part was not needed: the state at zxid={} is written anew. Check the "
            "disk. The former files are in {}",
            why_, hex(history.zxid), former->string());
    } else {
        log_warning(
            "{} The state at zxid={} is written anew from memory, with proposals={}. Any former files are in {}", why_,
            hex(history.zxid), history.tail.size(), former->string());
    }
    return {};
}

}  // namespace zabd::server
