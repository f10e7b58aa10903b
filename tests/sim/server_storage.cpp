// The storage's threads of a simulated server: what they do takes its time, and may be cut short.
#include "base/assert.hpp"
#include "core/feeds/committed_log.hpp"
#include "tests/sim/server.hpp"

#include <utility>

namespace zabd::sim {

namespace {

constexpr Duration kReadMin{100};
constexpr Duration kReadMax = milliseconds(20);

}  // namespace

// --- what the core asks for ------------------------------------------------------------------------------------------

void Server::execute(core::TruncateLog& output) {
    stage_.trace.event("server {} cuts its log to {:#x}", number(id()), output.up_to.value);
    ZABD_ASSERT(!install_);
    oracle_.tell([&](Checker& checker) { checker.on_truncated(id(), output.up_to); });
    sequence(output);
}

void Server::write(core::TruncateLog& output) {
    ++cuts_asked_;
    if (stage_.planted.is(Bug::kTruncIgnored)) {
        after(milliseconds(1),
              [this, up_to = output.up_to] { input([this, up_to] { step(core::LogTruncated{up_to}); }); });
        return;
    }
    flush_log();
    fill_batch();
    store_.log().truncate(output.up_to);
}

void Server::execute(core::ReadLog& output) {
    const bool for_feed = output.tag == core::CommittedLog::kReadTag;
    if (for_feed) stage_.fed.add(Fed::kDiskRead);
    if (!sequencer_.log_open() || (for_feed && stage_.planted.is(Bug::kFeedLacksLog)))
        return after(Duration(0), [this, tag = output.tag] { input([this, tag] { step(core::LogRead{tag, {}}); }); });
    const auto wait = stage_.random.mostly_short(kReadMin, kReadMax);
    after(wait, [this, asked = output] {
        std::vector<LogRecord> records;
        auto read = store_.log().segments().read(asked.after, asked.bytes_max);
        if (!read) return die(read.error());
        for (auto& [zxid, txn] : *read) records.push_back({zxid, std::move(txn)});
        if (stage_.planted.is(Bug::kReadSkipsRecord) && records.size() > 2) records.erase(records.begin() + 1);
        input([this, tag = asked.tag, records] { step(core::LogRead{tag, records}); });
    });
}

void Server::execute(core::SaveHardState& output) {
    disk_facts_.hard_state_asked = output.state;
    sequence(output);
}

void Server::write(core::SaveHardState& output) {
    hard_states_.push_back(output.state);
    if (stage_.planted.is(Bug::kHardStateSavedLate))
        after(Duration(0), [this] { input([this] { step(core::HardStateSaved{}); }); });
}

void Server::execute(core::PutInstall& output) { store_.installer().put(std::move(output.images), output.begins); }

void Server::execute(core::FinishInstall& output) {
    stage_.trace.event("server {} installs a state of {:#x}", number(id()), output.zxid.value);
    sequencer_.begin_install();
    flush_log();
    fill_batch();
    install_ = replacing_ = output.zxid;
}

void Server::execute(core::DropInstall&) { store_.installer().drop(); }

// --- jobs ------------------------------------------------------------------------------------------------------------

void Server::hold_disk(DiskHold hold) {
    disk_hold_ = hold;
    if (up()) after(Duration(0), [this] { begin_jobs(); });
}

bool Server::holds(Job job) const {
    switch (disk_hold_) {
        case DiskHold::kNone: return false;
        case DiskHold::kHardState: return job >= Job::kHardState;
        case DiskHold::kDataDirectory: return job >= Job::kCommit;
        case DiskHold::kLog: return job < Job::kCommit || job >= Job::kDraft;
        case DiskHold::kAll: break;
    }
    return true;
}

bool Server::checkpoint_due() {
    const auto due = store_.checkpoint().due();
    return due && *due <= now().monotonic;
}

void Server::flush_log() {
    for (auto& record : std::exchange(unflushed_, {})) unbatched_.push_back(std::move(record));
    if (options_.sync_bytes_max == 0) fill_batch();
}

void Server::fill_batch(std::uint64_t bytes_max) {
    for (std::uint64_t bytes = 0; !unbatched_.empty() && bytes < bytes_max; unbatched_.pop_front()) {
        bytes += unbatched_.front().txn.view().size();
        store_.log().add(std::move(unbatched_.front()));
    }
}

void Server::begin_jobs() {
    if (!busy(Job::kHardState) && !busy(Job::kInstall) && !holds(Job::kHardState)) {
        if (!hard_states_.empty()) {
            begin(Job::kHardState);
        } else if (install_ && !busy(Job::kDraft) && !holds(Job::kInstall)) {
            begin(Job::kInstall);
        }
    }
    if (sequencer_.installing()) return;  // what the old ones say does not count any more
    if (!busy(Job::kDraft) && !holds(Job::kDraft) && store_.installer().has_work()) begin(Job::kDraft);
    if (!busy(Job::kCommit) && !holds(Job::kCommit) && checkpoint_due()) begin(Job::kCommit);
    if (holds(Job::kBatch)) return;
    if (store_.log().empty()) fill_batch(options_.sync_bytes_max);
    if (core().inspect().wants_log_segment() && sequencer_.admit_segment_request()) store_.log().request_next_segment();
    if (!busy(Job::kSegmentJob)) {
        segment_job_ = store_.log().next_segment_job(now().monotonic);
        if (segment_job_) begin(Job::kSegmentJob);
        // It may have let go of segments, to be used again.
        if (store_.log().progress().zxid_begin != sequencer_.log_begin())
            after(Duration(0), [this] { input([this] { hear_of_log(); }); });
    }
    if (busy(Job::kBatch) || !store_.log().has_batch()) return;
    begin(Job::kBatch);
}

void Server::begin(Job job) {
    busy_[static_cast<std::size_t>(job)] = true;
    const bool short_one = job == Job::kBatch || job == Job::kHardState;
    const auto time = sync_time() * (short_one ? 1 : 3);
    after(time, [this, job, storage = storage_number_] { finish(job, storage); });
}

void Server::finish(Job job, std::uint64_t storage) {
    if (storage != storage_number_ && job <= Job::kCommit) return;
    if (const auto now = stage_.queue.now(); now < paused_until_)
        return after(paused_until_ - now, [this, job, storage] { finish(job, storage); });
    if (stage_.planted.is(Bug::kLogThreadDies) && job == Job::kBatch && stage_.random.per_mille(3)) return;
    auto done = execute(job);
    if (job >= Job::kHardState) {
        const bool waits = !done && done.error().code == ErrorKind::kNoSpace;
        using Part = server::StorageSequencer::Part;
        if (sequencer_.set_waits_for_space(job >= Job::kDraft ? Part::kInstall : Part::kHardState, waits))
            stage_.trace.event("server {} waits for space", number(id()));
        if (waits) return after(storage::LogWriter::kRetrySpace, [this, job, storage] { finish(job, storage); });
    }
    busy_[static_cast<std::size_t>(job)] = false;
    if (!done) return die(done.error());
    const auto hops = stage_.random.between(Duration(0), Duration(100));
    switch (job) {
        case Job::kCommit:
            ++commits_done_;
            for (auto& images : std::exchange(images_meanwhile_, {}))
                store_.checkpoint().add(std::move(images), now().monotonic);
            after(hops, [this] { input([this] { hear_of_checkpoint(); }); });
            open_waiting_snapshots();
            break;
        case Job::kHardState:
            after(hops, [this, state = hard_states_.front()] { input([this, state] { hear_of_hard_state(state); }); });
            hard_states_.pop_front();
            break;
        case Job::kDraft: break;
        case Job::kInstall: {
            const auto zxid = *std::exchange(install_, std::nullopt);
            busy_ = {};
            ++storage_number_;
            segment_job_.reset();
            images_meanwhile_.clear();
            cuts_asked_ = 0;
            hear_of_install(zxid);
            break;
        }
        default: after(hops, [this] { input([this] { hear_of_log(); }); });
    }
    if (up()) begin_jobs();
}

Result<void> Server::execute(Job job) {
    switch (job) {
        case Job::kBatch: return store_.log().write_batch();
        case Job::kCommit: return store_.checkpoint().write(now().monotonic);
        case Job::kHardState: return store_.save(hard_states_.front());
        case Job::kDraft: return store_.installer().work();
        case Job::kInstall: return store_.install(*install_);
        case Job::kSegmentJob: break;
    }
    auto done = storage::run_segment_job(store_.files(), *std::exchange(segment_job_, std::nullopt));
    if (!done) return std::unexpected(done.error());
    store_.log().finish_segment_job(std::move(*done), now().monotonic);
    return {};
}

void Server::interrupt_jobs() {
    if (disk().cut()) return;  // then nothing that is under way comes further
    const auto first = stage_.random.below(busy_.size());
    for (std::size_t n = 0; n < busy_.size(); ++n) {
        const auto job = static_cast<Job>((first + n) % busy_.size());
        if (!busy(job) || (job == Job::kSegmentJob && !segment_job_)) continue;
        disk().cut_after(stage_.random.below(job >= Job::kDraft ? 30 : 8));
        (void)execute(job);
        disk().restart();
        if (job == Job::kInstall) return;  // the others worked on what is gone
    }
}

// --- what the core hears ---------------------------------------------------------------------------------------------

void Server::hear_of_log() {
    if (sequencer_.installing()) return;
    learn_disk_facts();
    sequencer_.update(store_.log().progress());
    sequencer_.report_progress();
}

void Server::hear_of_checkpoint() {
    if (sequencer_.installing()) return;
    learn_disk_facts();
    if (sequencer_.update(store_.checkpoint().progress())) discard_log();
    sequencer_.report_progress();
}

/// The disk has plenty of space until it is full.
void Server::discard_log() {
    if (const auto& limits = options_.reach)
        if (const auto reach = sequencer_.advance_reach(*limits, now().monotonic, 0, storage::kUnlimitedSpace))
            store_.log().set_reach(*reach);
    if (const auto zxid = sequencer_.advance_discard({.learners = core().inspect().log_needed()}))
        store_.log().release_through(*zxid);
}

void Server::submit_report(const core::Input& report) {
    if (const auto* space = std::get_if<core::LogSpaceLeft>(&report))
        oracle_.note_disk_full(space->bytes != core::kUnlimitedSpace);
    if (!answers_before_sync() || !std::holds_alternative<core::LogDurable>(report)) step(report);
}

void Server::hear_of_hard_state(const HardState& state) {
    learn_disk_facts();
    oracle_.tell([&](Checker& checker) { checker.on_hard_state_saved(id(), state); });
    if (!stage_.planted.is(Bug::kHardStateSavedLate)) step(core::HardStateSaved{});
}

void Server::hear_of_install(Zxid zxid) {
    learn_generation(zxid);
    learn_disk_facts();
    input([this, zxid] {
        for (auto& output : sequencer_.end_install(zxid)) std::visit([this](auto& one) { sequence(one); }, output);
        step(core::SnapshotInstalled{zxid});
        hear_of_log();
    });
}

// --- snapshots of the checkpoint -------------------------------------------------------------------------------------

void Server::execute(core::OpenSnapshot& output) {
    snapshots_wanted_.push_back(output.link);
    open_waiting_snapshots();
}

void Server::open_waiting_snapshots() {
    if (!store_.twin().stored().summary.present) return;
    for (const auto link : std::exchange(snapshots_wanted_, {}))
        after(stage_.random.mostly_short(kReadMin, kReadMax), [this, link] {
            const auto peer = peers_.find(link);
            if (peer == peers_.end()) return;
            peer->second.view = store_.twin().stored();
            auto zxid = peer->second.view->summary.zxid;
            if (stage_.planted.is(Bug::kSnapshotOlder)) zxid = core().inspect().status().zxid_applied;
            input([this, link, zxid] {
                if (peers_.contains(link)) step(core::SnapshotOpened{link, zxid});
            });
        });
}

}  // namespace zabd::sim
