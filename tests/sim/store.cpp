#include "tests/sim/store.hpp"

#include "base/assert.hpp"
#include "tests/sim/planted_state.hpp"
#include "wire/snapshot_stream.hpp"
#include "zab/repair.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace zabd::sim {

namespace {

const Disk::Path kHardStatePath = "/hard-state";
constexpr std::uint64_t kIdentity = 0x7a6162642d73696d;

}  // namespace

Store::Store(Stage& stage, const StoreOptions& options)
    : stage_(stage), options_(options), files_(disk_, stage.planted) {
    disk_.coin = [this] { return stage_.random.coin(); };
}

Disk::Path Store::log_directory(std::uint64_t generation) {
    return generation == 0 ? "/log" : "/log." + std::to_string(generation);
}

storage::LogOptions Store::log_options(std::uint64_t generation) {
    return {.directory = log_directory(generation),
            .segment_bytes = options_.segment_bytes,
            .identity = kIdentity + generation,
            .retain_bytes = options_.retain_bytes,
            .files = &files_};
}

CheckpointTwin& Store::twin_of(std::uint64_t generation) {
    auto& twin = twins_[generation];
    if (!twin) twin = std::make_unique<CheckpointTwin>(disk_, stage_.planted);
    return *twin;
}

// --- the machine -----------------------------------------------------------------------------------------------------

void Store::create(const Images& state, const storage::ImportedEpochs& marks) {
    const storage::StoredHardState stored{marks.applied_to({.secret = options_.secret}), 1};
    const bool written = storage::HardStateFile::open(files_, kHardStatePath, stored) && twin_of(1).fill(state) &&
                         storage::LogSegments::create(log_options(1), state.summary.zxid);
    ZABD_ASSERT(written);
}

void Store::wipe() {
    disk_.become(Disk());
    options_.secret.back() ^= 0x80;  // of another data directory
    twins_.clear();
}

Store::Image Store::image() const {
    Image image{.disk = disk_.clone(), .twins = {}};
    for (const auto& [generation, twin] : twins_) image.twins[generation] = twin->stored();
    return image;
}

void Store::become(const Image& image) {
    disk_.become(image.disk);
    twins_.clear();
    for (const auto& [generation, images] : image.twins) twin_of(generation).restore(images);
}

void Store::put_image_back() {
    ZABD_ASSERT(image_.has_value());
    become(*image_);
    image_.reset();
}

// --- a start ---------------------------------------------------------------------------------------------------------

Result<Store::Opened> Store::open() {
    install_ = {};
    // A start that was cut may have left no more than the beginning of the hard state.
    const bool fresh = std::ranges::none_of(
        disk_.paths(), [](const auto& path) { return path.native() != kHardStatePath.native() + ".tmp"; });
    const bool counted = !options_.member || stage_.planted.is(Bug::kAmnesiacCounted);
    storage::StoredHardState initial;
    initial.has_history = counted;
    initial.secret = options_.secret;
    auto file = storage::HardStateFile::open(files_, kHardStatePath, fresh ? std::optional(initial) : std::nullopt);
    if (!file) return std::unexpected(file.error());
    hard_state_ = std::move(*file);
    generation_ = hard_state_->current().generation;
    if (auto removed = remove_other_generations(); !removed) return std::unexpected(removed.error());
    const zab::Findings found{.fault = distrusted_ ? zab::Fault::kDistrusted : zab::Fault::kCorrupt,
                              .votes_alone = !options_.member};
    auto opened = std::exchange(distrusted_, false) ? failure(ErrorKind::kCorrupt, "distrusted") : open_generation();
    if (!opened && opened.error().code == ErrorKind::kCorrupt && zab::repair_for(found) == zab::Repair::kRefetch) {
        const auto why = opened.error().where;
        if (auto aside = quarantine(); !aside) return std::unexpected(aside.error());
        quarantined_ = why;
        opened = open_generation();
    }
    if (opened) opened->quarantined = std::exchange(quarantined_, std::nullopt);
    return opened;
}

Result<Store::Opened> Store::open_generation() {
    if (stage_.planted.is(Bug::kTornTailAccepted)) accept_torn_tail(disk_, log_directory(generation_));
    auto& twin = twin_of(generation_);
    Opened opened{.checkpoint = twin.stored()};
    auto begin = restored(with_planted_bug(opened.checkpoint, stage_.planted));
    if (!begin) return std::unexpected(begin.error());
    opened.begin = std::move(*begin);
    const auto zxid = opened.checkpoint.summary.zxid;
    storage::LogScan scan;
    auto segments = storage::LogSegments::open(
        log_options(generation_), zxid, [&](LogRecord record) { opened.records.push_back(std::move(record)); }, scan);
    if (!segments) return std::unexpected(segments.error());
    log_ = std::make_unique<storage::LogWriter>(std::move(*segments));
    checkpoint_ = std::make_unique<storage::CheckpointWriter>(options_.checkpoint, twin, zxid);
    opened.torn_bytes = scan.torn_bytes;
    opened.begin.hard_state = hard_state();
    if (stage_.planted.is(Bug::kMembersNotSaved)) opened.begin.hard_state.members.clear();
    if (auto& chain = opened.begin.hard_state.timelines; stage_.planted.is(Bug::kTimelineDropped) && chain.size() > 2)
        chain.erase(chain.end() - 2);
    opened.begin.log_begin = scan.zxid_begin;
    for (const auto end : scan.epoch_ends)
        if (end <= zxid) opened.begin.epoch_ends.push_back(end);
    return opened;
}

Result<void> Store::quarantine() {
    auto state = hard_state_->current();
    state.has_history = stage_.planted.is(Bug::kAmnesiacCounted);
    if (auto saved = hard_state_->save(state); !saved) return saved;
    for (const auto& path : disk_.paths())
        if (path.parent_path() == log_directory(generation_)) disk_.take_away(path);
    twins_.erase(generation_);
    return {};
}

Result<void> Store::remove_other_generations() {
    for (const auto& path : disk_.paths()) {
        const auto directory = path.parent_path();
        if (directory == kHardStatePath.parent_path() || directory == log_directory(generation_)) continue;
        if (auto removed = files_.remove(path); !removed) return removed;
        if (auto synced = files_.sync_directory(directory); !synced) return synced;
    }
    std::erase_if(twins_, [&](const auto& one) { return one.first != generation_; });
    return {};
}

void Store::close() {
    log_.reset();
    checkpoint_.reset();
    hard_state_.reset();
    pretended_.reset();
    installed_log_.reset();
    install_ = {};
}

// --- hard state and install ------------------------------------------------------------------------------------------

Result<void> Store::save_stored(const storage::StoredHardState& state) {
    if (!stage_.planted.is(Bug::kHardStateNotDurable)) return hard_state_->save(state);
    pretended_ = state;
    return {};
}

Result<void> Store::save(const HardState& state) {
    auto stored = current();
    static_cast<HardState&>(stored) = state;
    return save_stored(stored);
}

void Store::put_install(StateImages images, bool begins) {
    if (begins) install_ = {};
    install_.add(images);
}

Result<void> Store::install(Zxid zxid) {
    ZABD_ASSERT(install_.summary.zxid == zxid);
    const auto generation = generation_ + 1;
    auto state = current();
    state.generation = generation;
    const bool switches_first = stage_.planted.is(Bug::kInstallNotAtomic);
    if (switches_first) {
        if (auto saved = save_stored(state); !saved) return saved;
    }
    auto& twin = twin_of(generation);
    if (!installed_log_) {  // else only the switch is repeated, which may have reached the disk already
        if (auto filled = twin.fill(install_); !filled) return filled;
        if (auto cleared = storage::drop_new_log(files_, log_directory(generation)); !cleared) return cleared;
        auto segments = storage::LogSegments::create(log_options(generation), zxid);
        if (!segments) return std::unexpected(segments.error());
        installed_log_ = std::move(*segments);
    }
    if (!switches_first) {
        if (auto saved = save_stored(state); !saved) return saved;
    }
    generation_ = generation;
    log_ = std::make_unique<storage::LogWriter>(std::move(installed_log_));
    checkpoint_ = std::make_unique<storage::CheckpointWriter>(options_.checkpoint, twin, zxid);
    install_ = {};
    return remove_other_generations();
}

// --- out -------------------------------------------------------------------------------------------------------------

std::string Store::stream_of(const Images& images) {
    std::string stream;
    wire::SnapshotEncoder out(stream);
    out.begin_sessions(images.sessions.size());
    for (const auto& [id, timeout_ms] : images.sessions)
        out.add(wire::SnapshotSession{static_cast<SessionId>(id), std::abs(timeout_ms)});
    out.begin_acls(images.acls.size());
    for (const auto& [id, list] : images.acls) out.add(wire::SnapshotAcl{static_cast<std::int64_t>(id), list});
    std::map<NodeId, std::string> paths;
    for (const auto& [id, image] : images.nodes) {
        const auto& record = image.record;
        const bool root = record.parent == NodeId::kNone;
        const auto above = root ? std::string() : paths.at(record.parent);
        const auto path = root ? std::string("/") : (above == "/" ? "" : above) + "/" + record.name;
        paths[id] = path;
        out.add(wire::SnapshotNode{
            .path = path,
            .data = image.data,
            .acl = record.acl == AclId::kOpen ? -1 : static_cast<std::int64_t>(record.acl),
            .czxid = record.czxid,
            .mzxid = record.mzxid,
            .ctime_ms = record.ctime_ms,
            .mtime_ms = record.mtime_ms,
            .version = record.version,
            .creations = record.creations,
            .aversion = record.aversion,
            .owner = record.owner,
            .pzxid = record.pzxid,
        });
    }
    out.end();
    return stream;
}

}  // namespace zabd::sim
