#include "tests/sim/store.hpp"

#include "base/assert.hpp"
#include "server/data/restore.hpp"
#include "storage/recovery.hpp"
#include "tests/sim/planted_state.hpp"
#include "tests/sim/power_cut.hpp"
#include "wire/snapshot_stream.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace zabd::sim {

namespace {

constexpr std::uint64_t kIdentity = 0x7a6162642d73696d;

/// A twin belongs to the machine, and outlives the process that has opened it.
struct OpenTwin final : storage::CheckpointStore {
    explicit OpenTwin(CheckpointTwin& opened) : twin(opened) {}
    Result<void> commit(const storage::CheckpointBatch& batch) override { return twin.commit(batch); }
    [[nodiscard]] std::uint64_t size_bytes() const override { return twin.size_bytes(); }

    CheckpointTwin& twin;
};

void plant_bugs(HardState& found, Planted planted) {
    if (planted.is(Bug::kMembersNotSaved)) found.members.clear();
    if (planted.is(Bug::kAmnesiacCounted)) found.has_history = true;
    if (auto& chain = found.timelines; planted.is(Bug::kTimelineDropped) && chain.size() > 2)
        chain.erase(chain.end() - 2);
}

}  // namespace

Store::Store(Stage& stage, const StoreOptions& options)
    : stage_(stage), options_(options), files_(disk_, stage.planted) {
    disk_.coin = [this] { return stage_.random.coin(); };
}

storage::Generations Store::generations(std::uint64_t identity) {
    return {files_,
            options_.layout,
            identity,
            {.log = {.segment_bytes = options_.segment_bytes,
                     .retain_bytes = options_.retain_bytes,
                     .checked_bytes = damaged_ ? UINT64_MAX : options_.checked_bytes},
             .report = [this](const std::string& line) { stage_.trace.event("storage: {}", Message{line}); },
             .open_checkpoint = std::bind_front(&Store::open_twin, this)}};
}

Result<storage::Generations> Store::format_if_unused() {
    const auto identity =
        ZABD_TRY(storage::format_if_unused(files_, options_.layout, {kIdentity, {{.secret = options_.secret}}}));
    return generations(identity);
}

Result<std::unique_ptr<storage::CheckpointStore>> Store::open_twin(const storage::CheckpointOptions& options,
                                                                   const storage::CheckpointVisitor& visitor,
                                                                   storage::CheckpointSummary& summary) {
    const auto path = options.directory / "data.mdb";
    const bool there = ZABD_TRY(disk_.exists(path));
    if (!there) {
        twins_.emplace_back(disk_, stage_.planted);
        ZABD_TRY(storage::replace_file(disk_, path, std::to_string(twins_.size() - 1)));
    }
    ZABD_TRY(disk_.sync_directory(options.directory));  // as each commit in LMDB does
    auto& twin = twins_.at(std::stoul(disk_.content(path)));
    const auto found = with_planted_bug(twin.stored(), stage_.planted);
    ZABD_TRY(found.tell(visitor));
    summary = found.summary;
    return std::make_unique<OpenTwin>(twin);
}

void Store::use(storage::OpenGeneration opened) {
    generation_ = opened.number;
    twin_ = &dynamic_cast<OpenTwin&>(*opened.checkpoint).twin;
    log_ = std::make_unique<storage::LogWriter>(std::move(opened.log));
    checkpoint_ =
        std::make_unique<storage::CheckpointWriter>(options_.checkpoint, *twin_, twin_->stored().summary.zxid);
}

// --- the machine -----------------------------------------------------------------------------------------------------

void Store::create(const core::ImportedState& state, const storage::ImportedEpochs& marks) {
    storage::Draft draft(format_if_unused().value(), 1);
    state.for_each_images([&](StateImages images) { draft.put(std::move(images)); });
    const auto committed = draft.commit(state.zxid(), {}, [&](storage::Generation generation) {
        if (marks.has_tenants) storage::mark_format(files_, options_.layout.format(), true).value();
        return storage::write_hard_state(files_, options_.layout.hard_state(),
                                         {marks.applied_to({.secret = options_.secret}), generation});
    });
    ZABD_ASSERT(committed.has_value());
}

bool Store::corrupt_log() {
    damaged_ = true;
    return corrupt_at_rest(disk_, log_directory(), stage_.random, stage_.faults);
}

void Store::wipe() {
    disk_.become(Disk());
    options_.secret.back() ^= 0x80;  // of another data directory
    twins_.clear();
}

void Store::initialize() {
    disk_.make_directories(options_.layout.root()).value();
    disk_.create(options_.layout.initialize_file(), false).value();
    disk_.sync_directory(options_.layout.root()).value();
}

Store::Image Store::image() const {
    Image image{.disk = disk_.clone(), .twins = {}};
    for (const auto& twin : twins_) image.twins.push_back(twin.stored());
    return image;
}

void Store::become(const Image& image) {
    disk_.become(image.disk);
    twins_.clear();
    for (const auto& images : image.twins) twins_.emplace_back(disk_, stage_.planted).restore(images);
}

void Store::mark_as_copy() {
    if (disk_.exists(options_.layout.format()).value()) storage::mark_as_copy(files_, options_.layout).value();
}

void Store::put_image_back() {
    ZABD_ASSERT(image_.has_value());
    become(*image_);
    image_.reset();
}

// --- a start ---------------------------------------------------------------------------------------------------------

/// As Runtime::open() does.
Result<Store::Opened> Store::open() {
    if (std::exchange(distrusted_, false)) ZABD_TRY(repair(zab::Fault::kDistrusted, "distrusted"));
    auto opened = recover();
    if (!opened && opened.error().code == ErrorKind::kCorrupt) {
        if (!damaged_) violated("I-DUR", "nothing has damaged the disk, but: " + opened.error().where);
        ZABD_TRY(repair(zab::Fault::kCorrupt, opened.error().where));
        opened = recover();
    }
    if (!opened) return opened;
    if (quarantine_ && generation_ > quarantine_->generation) opened->quarantined = quarantine_->why;
    quarantine_.reset();
    return opened;
}

Result<Store::Opened> Store::recover() {
    if (stage_.planted.is(Bug::kTornTailAccepted)) accept_torn_tail(disk_, log_directory());
    const auto all = ZABD_TRY(format_if_unused());
    Opened opened;
    server::Restorer restorer;
    storage::OpenGeneration valid;
    const auto on_state = [&](const storage::RecoveredState& found, auto checkpoint) -> Result<void> {
        valid.number = found.hard_state.generation;
        valid.checkpoint = std::move(checkpoint);
        opened.begin = ZABD_TRY(restorer.finish(found.checkpoint));
        opened.begin.hard_state = found.hard_state;
        opened.begin.log_begin = found.log_begin;
        opened.begin.epoch_ends = found.epoch_ends;
        return {};
    };
    const auto on_record = [&](LogRecord record) { opened.records.push_back(std::move(record)); };
    auto found = ZABD_TRY(storage::recover(all, {restorer.visitor(), on_state, on_record}));
    hard_state_ = std::move(found.hard_state);
    valid.log = std::move(found.log);
    use(std::move(valid));
    installer_ = std::make_unique<storage::SnapshotInstaller>(all, generation_);
    opened.checkpoint = twin_->stored();
    opened.torn_bytes = found.scan.torn_bytes;
    plant_bugs(opened.begin.hard_state, stage_.planted);
    return opened;
}

Result<void> Store::repair(zab::Fault fault, const std::string& why) {
    const auto found = ZABD_TRY(storage::read_metadata(files_, options_.layout));
    if (!found) return {};  // the disk was emptied since
    if (zab::repair_for({.fault = fault, .votes_alone = !options_.member}) != zab::Repair::kRefetch)
        return failure(ErrorKind::kCorrupt, why);
    quarantine_ = Quarantine{why, found->hard_state.generation};
    ZABD_TRY(storage::replace_generation(generations(found->identity), found->hard_state, std::nullopt));
    return {};
}

Result<void> Store::rewrite(const storage::IntactHistory& history) {
    ZABD_TRY(storage::replace_generation(generations(kIdentity), current(), history));
    return {};
}

void Store::close() {
    log_.reset();
    checkpoint_.reset();
    hard_state_.reset();
    pretended_.reset();
    installer_.reset();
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

Result<void> Store::install(Zxid zxid) {
    const auto switch_to = [this](storage::Generation generation) { return save_stored({hard_state(), generation}); };
    if (stage_.planted.is(Bug::kInstallNotAtomic)) ZABD_TRY(switch_to(generation_ + 1));
    auto opened = ZABD_TRY(installer_->finish(zxid, switch_to));
    use(std::move(opened));
    installer_->drop();
    return {};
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
