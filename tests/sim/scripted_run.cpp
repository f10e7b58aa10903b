#include "tests/sim/scripted_run.hpp"

#include "base/assert.hpp"

#include <utility>
#include <variant>

namespace zabd::sim {

namespace {

constexpr std::uint64_t kSessions = 3;
constexpr std::size_t kOperationsPerSession = 40;  // then one is closed, and another begins
constexpr std::size_t kOperationsPerCheckpoint = 50;

core::Options core_options() {
    core::Options options;
    options.start = WallTime{1'700'000'000'000};
    options.prepare.extended_types = true;
    options.sessions.timeout_max = Millis(40'000);
    return options;
}

storage::LogOptions log_options(Disk& disk) {
    return {.directory = "/log", .segment_bytes = 32 << 10, .identity = 7, .files = &disk};
}

void open_session(core::Driver& driver, ConnectionId connection) {
    driver.step(core::ClientOpened{.connection = connection, .address = "127.0.0.1", .port = 4711});
    wire::ConnectRequest request;
    request.timeout_ms = 40'000;
    std::string frame;
    wire::Encoder out(frame);
    wire::encode(out, request);
    driver.step(core::ClientFrame{connection, frame});
}

/// Ends the batch, and shows each output to `see` before the log gets it. The hard state is not part of these runs, so
/// it counts as saved at once.
void execute_outputs(core::Driver& driver, storage::LogWriter& log, const auto& see) {
    bool saves = false;
    for (auto& output : driver.ready().items) {
        see(output);
        if (auto* append = std::get_if<core::AppendToLog>(&output)) log.add({append->zxid, std::move(append->txn)});
        saves = saves || std::holds_alternative<core::SaveHardState>(output);
    }
    driver.advance();
    if (!saves) return;
    driver.step(core::HardStateSaved{});
    execute_outputs(driver, log, see);
}

Result<void> run_due_segment_job(storage::LogWriter& log, Disk& disk, Instant now) {
    const auto job = log.next_segment_job(now);
    if (!job) return {};
    auto done = storage::run_segment_job(disk, *job);
    if (!done) return std::unexpected(done.error());
    log.finish_segment_job(std::move(*done), now);
    return {};
}

/// Time passes while there is no space.
Result<void> write_all(storage::LogWriter& log, Disk& disk, Instant now) {
    for (; !log.empty(); now += storage::LogWriter::kRetrySpace) {
        if (auto kept = run_due_segment_job(log, disk, now); !kept) return kept;
        while (log.has_batch()) {
            if (auto written = log.write_batch(); !written) return written;
        }
    }
    return {};
}

StateDigest digest_of(const core::Core& core) {
    const auto status = core.inspect().status();
    return {status.digest, status.nodes, status.ephemerals, status.sessions};
}

}  // namespace

Result<RecoveredState> recover_state(Disk& disk, const Images& checkpoint) {
    return recover_and_continue(disk, checkpoint, 0);
}

Result<RecoveredState> recover_and_continue(Disk& disk, const Images& checkpoint, std::size_t sessions) {
    auto begin = restored(checkpoint);
    if (!begin) return std::unexpected(begin.error());
    ManualClock clock;
    core::Driver driver(core_options(), std::move(*begin), clock);
    storage::LogScan scan;
    auto segments = storage::LogSegments::open(
        log_options(disk), checkpoint.summary.zxid,
        [&](LogRecord record) { driver.restore(core::LogRecovered{record.zxid, std::move(record.txn)}); }, scan);
    if (!segments) return std::unexpected(segments.error());
    storage::LogWriter log(std::move(*segments));
    const auto finish_batch = [&] { execute_outputs(driver, log, [](const auto&) {}); };
    driver.begin_batch();
    finish_batch();
    const auto recovered = driver.core().inspect().zxid_applied();
    for (std::size_t n = 1; n <= sessions; ++n) {
        open_session(driver, ConnectionId{n});
        finish_batch();
        if (auto written = write_all(log, disk, clock.now().monotonic); !written)
            return std::unexpected(written.error());
        driver.step(core::LogDurable{log.progress().zxid_durable});
    }
    ZABD_ASSERT(sessions == 0 || driver.core().inspect().zxid_applied() > recovered);
    return RecoveredState{driver.core().inspect().zxid_applied(), digest_of(driver.core())};
}

ScriptedRun::ScriptedRun(Disk& disk, std::size_t operations)
    : disk_(disk),
      operations_(operations),
      workload_(random_, {.reads = 0, .data_bytes_max = 6000}),
      checkpoint_store_(disk, {}) {}

Result<void> ScriptedRun::run() {
    if (auto opened = open(); !opened) return opened;
    for (std::size_t n = 0; n < operations_; ++n) {
        if (auto done = operation(n); !done) return done;
    }
    if (auto written = work_off(); !written) return written;
    if (auto written = log_->write_end(); !written) return written;
    return checkpoint_->write(clock_.now().monotonic);
}

Result<void> ScriptedRun::open() {
    driver_ = std::make_unique<core::Driver>(core_options(), core::Recovered{}, clock_);
    states_[Zxid{}] = digest_of(driver_->core());
    storage::LogScan scan;
    auto segments = storage::LogSegments::open(log_options(disk_), Zxid{}, [](LogRecord) {}, scan);
    if (!segments) return std::unexpected(segments.error());
    log_ = std::make_unique<storage::LogWriter>(std::move(*segments));
    checkpoint_ = std::make_unique<storage::CheckpointWriter>(storage::CheckpointTriggers{}, checkpoint_store_, Zxid{});
    driver_->begin_batch();
    finish_batch();
    for (std::uint64_t n = 0; n < kSessions; ++n) connect(++connection_last_);
    return work_off();
}

Result<void> ScriptedRun::operation(std::size_t number) {
    clock_.pass(Millis(10));
    const auto oldest = connection_last_ - kSessions + 1;
    if (number % kOperationsPerSession == kOperationsPerSession - 1) {
        send(oldest, wire::encoded(wire::RequestHeader{++xid_last_, wire::OpCode::kCloseSession}));
        connect(++connection_last_);
    } else {
        const auto request = workload_.next();
        send(oldest + 1 + number % (kSessions - 1),
             wire::encoded(wire::RequestHeader{++xid_last_, request.op}) + request.body);
    }
    if (random_.below(3) != 0) {  // else it goes into one batch with the next
        if (auto written = work_off(); !written) return written;
    }
    if (number % kOperationsPerCheckpoint != kOperationsPerCheckpoint - 1) return {};
    if (auto written = checkpoint_->write(clock_.now().monotonic); !written) return written;
    log_->release_through(checkpoint_->progress().zxid_durable);
    return run_due_segment_job(*log_, disk_, clock_.now().monotonic);
}

/// All that was proposed becomes durable and is acknowledged.
Result<void> ScriptedRun::work_off() {
    const auto written = write_all(*log_, disk_, clock_.now().monotonic);
    zxid_acknowledged_ = log_->progress().zxid_durable;
    if (!written) return written;
    for (const auto zxid : std::exchange(waiting_, {})) {
        step(core::LogDurable{zxid});
        states_[zxid] = digest_of(driver_->core());
    }
    return {};
}

void ScriptedRun::connect(std::uint64_t connection) {
    open_session(*driver_, ConnectionId{connection});
    finish_batch();
}

void ScriptedRun::send(std::uint64_t connection, std::string_view frame) {
    step(core::ClientFrame{ConnectionId{connection}, frame});
}

void ScriptedRun::step(const core::Input& input) {
    driver_->step(input);
    while (driver_->core().has_work()) driver_->step(core::RunDeferredWork{});
    finish_batch();
}

void ScriptedRun::finish_batch() {
    execute_outputs(*driver_, *log_, [this](auto& output) {
        if (const auto* append = std::get_if<core::AppendToLog>(&output)) {
            zxid_proposed_ = append->zxid;
            waiting_.push_back(append->zxid);
        } else if (auto* put = std::get_if<core::PutCheckpoint>(&output)) {
            checkpoint_->add(std::move(put->images), clock_.now().monotonic);
        }
    });
}

}  // namespace zabd::sim
