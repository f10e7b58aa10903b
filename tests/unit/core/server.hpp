// A server without shells: the core, a disk that syncs when told to, clients that speak bytes, and virtual time.
// A batch lasts until time passes, but the outputs of each step are executed at once.
#pragma once

#include "base/assert.hpp"
#include "core/driver.hpp"
#include "tests/unit/core/checkpoint_model.hpp"
#include "wire/connect.hpp"
#include "wire/frame.hpp"
#include "wire/requests.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::core::test {

/// A frame that a client got, taken apart.
struct Received {
    wire::ReplyHeader header;
    std::string body;

    [[nodiscard]] bool is_event() const { return header.xid == wire::kXidWatchEvent; }
    template <class Record>
    [[nodiscard]] Record as() const {
        const auto record = wire::decoded<Record>(body);
        ZABD_ASSERT(record);
        return *record;
    }
};

inline Options default_options() {
    Options options;
    options.start = WallTime{1'700'000'000'000};
    options.prepare.extended_types = true;
    options.work_per_time_slice = 100;
    return options;
}

class Server final : private Driver::Host {
public:
    explicit Server(Options options = default_options()) : options_(std::move(options)), driver_(options_, {}, *this) {
        begin();
    }
    /// A member of an ensemble: `elsewhere` is given what it asks of peers, `stepped` is called behind every step.
    struct Hooks {
        std::function<void(Output& output, const std::string& bytes)> elsewhere;
        std::function<void()> stepped;
    };
    Server(Options options, Now now, Hooks hooks)
        : options_(std::move(options)), hooks_(std::move(hooks)), driver_(options_, {}, *this), now_(now) {
        begin();
    }

    /// The same directory after a power cut: what was synced is recovered, from the first record on.
    [[nodiscard]] static Server recovered_from(const Server& other) { return Server(other, other.now_, {}); }
    /// Later, with its checkpoint, and with clients that are still connected.
    Server(const Server& other, Now now, Hooks hooks, const std::vector<ClientInherited>& taken = {})
        : options_(other.next_options_),
          hooks_(std::move(hooks)),
          driver_(options_, other.recovered(), *this),
          now_(now) {
        log_ = other.log_durable();
        synced_ = log_.size();
        hard_state_ = other.hard_state_;
        checkpoint_ = hooks_.stepped ? other.checkpoint_ : CheckpointModel();
        log_begin_ = other.log_begin_;
        for (const auto& record : log_)
            if (record.zxid > checkpoint_.zxid()) driver_.restore(LogRecovered{record.zxid, record.txn});
        for (const auto& client : taken) driver_.restore(client);
        begin();
    }
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    /// Those of a server that is recovered from this one.
    [[nodiscard]] Options& next_options() { return next_options_; }
    /// Such a server finds an empty disk.
    void wipe() {
        log_.clear();
        synced_ = 0;
        log_begin_ = {};
        hard_state_ = {};
        checkpoint_ = {};
    }
    [[nodiscard]] const HardState& hard_state() const { return hard_state_; }

    // --- time and disk ---
    /// In steps, as the shell tells the time.
    void advance(Millis by) {
        constexpr Millis kStep{100};
        for (; by > kStep; by -= kStep) pause(kStep);
        pause(by);
    }
    /// In one step.
    void pause(Millis by) {
        now_.monotonic += by;
        now_.wall = WallTime{static_cast<std::int64_t>(now_.wall) + by.count()};
        const bool executed = driver_.ready().items.empty();
        ZABD_ASSERT(executed);
        driver_.advance();
        begin();
    }
    /// Everything that was asked of the disk so far is done.
    void sync_disk() {
        auto left = owed_.size();
        while (left-- > 0 && !owed_.empty()) {
            const auto done = std::move(owed_.front());
            owed_.pop_front();
            if (const auto* durable = std::get_if<LogDurable>(&done)) {
                if (left > 0 && std::holds_alternative<LogDurable>(owed_.front())) continue;
                synced_ = log_.size();
                while (synced_ > 0 && log_[synced_ - 1].zxid > durable->up_to) --synced_;
            }
            step(done);
        }
    }
    /// The log lets go of all but what lies behind `after`.
    void begin_log_at(Zxid after) {
        const auto kept = std::ranges::find_if(log_, [&](const auto& record) { return record.zxid > after; });
        synced_ -= static_cast<std::size_t>(kept - log_.begin());
        log_.erase(log_.begin(), kept);
        log_begin_ = after;
        step(LogBegins{after});
    }
    void set_log_space(std::uint64_t bytes) { step(LogSpaceLeft{bytes}); }
    /// While off, nothing becomes durable by itself.
    void set_disk_syncs(bool on) {
        disk_syncs_ = on;
        if (on) sync_disk();
    }

    // --- clients ---
    ConnectionId open(std::string_view address = "127.0.0.1") {
        const ConnectionId id{++connections_};
        step(ClientOpened{id, address, 4711, local_identities_});
        return id;
    }
    /// Later connections are those of clients inside the process.
    void open_locally() { local_identities_ = {{"ip", "127.0.0.1"}}; }
    void send(ConnectionId id, std::string_view frame) { step(ClientFrame{id, frame}); }
    void disconnect(ConnectionId id) { step(ClientClosed{id}); }

    /// Its answer comes to lookups().
    void look_up(TreeQuery query, std::string_view address = "127.0.0.1", bool continues = false) {
        step(Lookup{{ConnectionId{++connections_}, address}, std::move(query), continues});
    }
    [[nodiscard]] const std::vector<TreeAnswer>& lookups() const { return lookups_; }
    /// Whether each ReadBarrier that has ended has passed.
    [[nodiscard]] const std::vector<bool>& barriers() const { return barriers_; }

    struct Session {
        ConnectionId connection{};
        SessionId id{};
        wire::Password password{};
        std::int32_t timeout_ms = 0;
    };
    Session connect(std::int32_t timeout_ms = 10'000) {
        wire::ConnectRequest request;
        request.timeout_ms = timeout_ms;
        request.password = std::string_view("\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0", 16);
        request.read_only = false;
        return connect(request);
    }
    Session connect(const wire::ConnectRequest& request) {
        const auto id = open();
        send_connect(id, request);
        const auto reply = connect_reply(id);
        if (!reply) return {id, {}, {}, 0};
        return {id, reply->session, reply->password, reply->timeout_ms};
    }
    Session reattach(const Session& session, Zxid seen = {}) {
        wire::ConnectRequest request;
        request.timeout_ms = session.timeout_ms;
        request.session = session.id;
        request.last_zxid_seen = seen;
        request.password = std::string_view(session.password.data(), session.password.size());
        request.read_only = false;
        return connect(request);
    }
    void send_connect(ConnectionId id, const wire::ConnectRequest& request) {
        std::string frame;
        wire::Encoder out(frame);
        wire::encode(out, request);
        send(id, frame);
    }
    std::optional<wire::ConnectReply> connect_reply(ConnectionId id) {
        auto& frames = inbox_[id];
        if (frames.empty()) return std::nullopt;
        const auto frame = frames.front();
        frames.pop_front();
        return wire::decode_connect_reply(frame);
    }

    template <class Record>
    void ask(const Session& session, Xid xid, wire::OpCode op, const Record& record) {
        send(session.connection, wire::encoded(wire::RequestHeader{xid, op}) + wire::encoded(record));
    }
    void ask(const Session& session, Xid xid, wire::OpCode op) {
        send(session.connection, wire::encoded(wire::RequestHeader{xid, op}));
    }
    /// The next frame; fails the test if there is none.
    Received next(const Session& session) {
        auto& frames = inbox_[session.connection];
        ZABD_ASSERT(!frames.empty());
        const auto frame = frames.front();
        frames.pop_front();
        wire::Decoder in(frame);
        Received received;
        wire::decode(in, received.header);
        ZABD_ASSERT(!in.failed());
        received.body = in.rest();
        return received;
    }
    [[nodiscard]] std::size_t pending(const Session& session) { return inbox_[session.connection].size(); }
    [[nodiscard]] bool closed(const Session& session) const { return closed_.contains(session.connection); }
    [[nodiscard]] bool paused(const Session& session) const {
        const auto found = paused_.find(session.connection);
        return found != paused_.end() && found->second;
    }

    // --- the usual requests, answered ---
    wire::ErrorCode create(const Session& session, std::string_view path, wire::CreateMode mode = {},
                           std::string_view data = "") {
        ask(session, 1, wire::OpCode::kCreate, create_request(path, mode, data));
        return next_reply(session).header.error;
    }
    static wire::CreateRequest create_request(std::string_view path, wire::CreateMode mode = {},
                                              std::string_view data = "") {
        return {path, data, wire::AclList{{wire::kAllPermissions, {"world", "anyone"}}}, mode};
    }
    /// Skips events.
    Received next_reply(const Session& session) {
        for (;;)
            if (auto received = next(session); !received.is_event()) return received;
    }
    std::optional<std::string> data_of(const Session& session, std::string_view path) {
        ask(session, 2, wire::OpCode::kGetData, wire::ReadRequest{path, false});
        const auto reply = next_reply(session);
        if (reply.header.error != wire::ErrorCode::kOk) return std::nullopt;
        return std::string(reply.as<wire::DataReply>().data.value_or(""));
    }

    [[nodiscard]] Driver& driver() { return driver_; }
    [[nodiscard]] const Core& core() const { return driver_.core(); }
    [[nodiscard]] Now now() const { return now_; }
    [[nodiscard]] const CheckpointModel& checkpoint() const { return checkpoint_; }
    void step(const Input& input) {
        driver_.step(input);
        execute_outputs();
    }

    /// Each byte of the client's answers takes so long. Nothing else takes any time.
    void make_slow(const Session& session, std::chrono::nanoseconds per_byte) {
        slow_ = session.connection;
        time_per_byte_ = per_byte;
    }
    void set_send_buffers(SendBufferUse use) {
        send_buffers_ = use;
        advance(Millis(0));
    }
    /// While off, what the core has put off waits for run_deferred().
    void set_runs_deferred(bool on) {
        runs_deferred_ = on;
        advance(Millis(0));
    }
    void run_deferred() {
        advance(Millis(0));
        step(RunDeferredWork{});
    }
    /// While off, the core does not hear that the client's output has left.
    void set_reads(const Session& session, bool on) {
        on ? void(not_reading_.erase(session.connection)) : void(not_reading_.insert(session.connection));
        advance(Millis(0));
    }
    [[nodiscard]] std::size_t hits(Limit limit) const {
        return static_cast<std::size_t>(std::ranges::count(hits_, limit, &LimitHit::limit));
    }
    /// As often as the core sent such an event.
    [[nodiscard]] std::size_t count(Event::Kind kind, std::string_view detail) const {
        return static_cast<std::size_t>(std::ranges::count_if(
            events_, [&](const Event& event) { return event.kind == kind && event.detail.starts_with(detail); }));
    }
    [[nodiscard]] const std::vector<AppendToLog>& log() const { return log_; }
    [[nodiscard]] const std::vector<StateImages>& checkpoints() const { return checkpoints_; }
    [[nodiscard]] const std::vector<Event>& events() const { return events_; }
    [[nodiscard]] const std::vector<Audited>& audited() const { return audited_; }
    /// Every byte that left towards clients, in order.
    [[nodiscard]] const std::string& transcript() const { return transcript_; }

private:
    Now begin_batch() override { return now_; }
    std::chrono::nanoseconds end_time_slice() override {
        const auto bytes = slow_bytes_sent_ + bytes_for(slow_, driver_.outputs());
        return time_per_byte_ * static_cast<int>(bytes - std::exchange(slow_bytes_measured_, bytes));
    }
    [[nodiscard]] SendBufferUse send_buffers() const override { return send_buffers_; }

    void begin() {
        driver_.begin_batch();
        execute_outputs();
    }
    void execute_outputs() {
        auto out = std::exchange(driver_.outputs(), std::exchange(spare_outputs_, {}));
        slow_bytes_sent_ += bytes_for(slow_, out);
        for (auto& item : out.items) std::visit([&](auto& output) { execute(output, out.bytes); }, item);
        audited_.insert(audited_.end(), out.audited.begin(), out.audited.end());
        out.clear();
        spare_outputs_ = std::move(out);
        if (disk_syncs_ && !owed_.empty()) sync_disk();
        if (hooks_.stepped) hooks_.stepped();
        if (std::exchange(catching_up_, true)) return;
        for (bool more = true; more;) {
            more = report_sent();
            if (runs_deferred_ && core().has_work()) run_deferred(), more = true;
        }
        catching_up_ = false;
    }
    [[nodiscard]] std::vector<AppendToLog> log_durable() const {
        return {log_.begin(), log_.begin() + static_cast<std::ptrdiff_t>(synced_)};
    }
    [[nodiscard]] Recovered recovered() const {
        auto recovered = hooks_.stepped ? checkpoint_.recovered() : Recovered{};
        recovered.hard_state = hard_state_;
        recovered.log_begin = log_begin_;
        for (std::size_t i = 1; i < synced_ && log_[i].zxid <= recovered.zxid; ++i) {
            const auto before = log_[i - 1].zxid;
            if (before.epoch() != log_[i].zxid.epoch()) recovered.epoch_ends.push_back(before);
        }
        return recovered;
    }

    static std::size_t bytes_for(ConnectionId connection, const Outputs& out) {
        std::size_t bytes = 0;
        if (connection == ConnectionId::kNone) return bytes;
        for (const auto& item : out.items)
            if (const auto* send = std::get_if<SendToClient>(&item); send && send->connection == connection)
                bytes += send->size;
        return bytes;
    }
    bool report_sent() {
        const auto next = std::ranges::find_if(awaited_, [&](ConnectionId id) { return !not_reading_.contains(id); });
        if (next == awaited_.end()) return false;
        const auto id = awaited_.extract(next).value();
        return step(SentToClient{id, std::exchange(unreported_[id], 0)}), true;
    }

    void execute(AwaitSent& await, const std::string&) { awaited_.insert(await.connection); }
    void execute(LookupAnswered& done, const std::string&) { lookups_.push_back(*done.answer); }
    void execute(ReadBarrierEnded& ended, const std::string&) { barriers_.push_back(ended.passed); }
    void execute(LimitHit& hit, const std::string&) { hits_.push_back(hit); }
    void execute(SendToClient& send, const std::string& bytes) {
        unreported_[send.connection] += send.size;
        const auto range = std::string_view(bytes).substr(send.begin, send.size);
        transcript_ += range;
        wire::FrameSplitter splitter(1 << 24);
        splitter.feed(range);
        while (const auto frame = splitter.next()) inbox_[send.connection].emplace_back(*frame);
    }
    void execute(CloseClient& close, const std::string&) {
        closed_.insert(std::pair(close.connection, true));
        closing_.push_back(close.connection);
    }
    void execute(PauseClient& pause, const std::string&) { paused_[pause.connection] = pause.paused; }
    void execute(AppendToLog& append, const std::string&) {
        log_.push_back(append);
        owed_.emplace_back(LogDurable{append.zxid});
    }
    void execute(TruncateLog& truncate, const std::string&) {
        std::erase_if(log_, [&](const auto& record) { return record.zxid > truncate.up_to; });
        synced_ = std::min(synced_, log_.size());
        owed_.emplace_back(LogTruncated{truncate.up_to});
    }
    void execute(ReadLog& read, const std::string&) {
        LogRead answer{read.tag, {}};
        for (const auto& record : log_)
            if (record.zxid > read.after) answer.records.push_back({record.zxid, record.txn});
        owed_.emplace_back(std::move(answer));
    }
    void execute(SaveHardState& save, const std::string&) {
        hard_state_ = save.state;
        owed_.emplace_back(HardStateSaved{});
    }
    void execute(PutCheckpoint& put, const std::string&) {
        checkpoint_.put(put.images);
        checkpoints_.push_back(std::move(put.images));
    }
    void execute(PutInstall& put, const std::string&) {
        if (put.begins) installing_ = {};
        installing_.put(put.images);
    }
    void execute(FinishInstall& finish, const std::string&) {
        ZABD_ASSERT(installing_.zxid() == finish.zxid);
        checkpoint_ = std::exchange(installing_, {});
        log_.clear();
        synced_ = 0;
        log_begin_ = finish.zxid;
        owed_.emplace_back(SnapshotInstalled{finish.zxid});
    }
    void execute(DropInstall&, const std::string&) { installing_ = {}; }
    void execute(Event& event, const std::string&) { events_.push_back(event); }
    template <class Other>
    void execute(Other& other, const std::string& bytes) {
        ZABD_ASSERT(hooks_.elsewhere);
        Output output(std::move(other));
        hooks_.elsewhere(output, bytes);
    }

    Outputs spare_outputs_;  // its memory is used again, as by the shell
    Options options_;
    Options next_options_ = options_;
    Hooks hooks_;
    Driver driver_;
    Now now_{Instant(Millis(1'000'000)), WallTime{1'700'000'000'000}};
    bool disk_syncs_ = true;
    bool runs_deferred_ = true;
    bool catching_up_ = false;
    ConnectionId slow_ = ConnectionId::kNone;
    std::chrono::nanoseconds time_per_byte_{};
    std::size_t slow_bytes_sent_ = 0;
    std::size_t slow_bytes_measured_ = 0;
    SendBufferUse send_buffers_;
    std::set<ConnectionId> awaited_;
    std::set<ConnectionId> not_reading_;
    std::map<ConnectionId, std::size_t> unreported_;
    std::vector<LimitHit> hits_;
    std::vector<TreeAnswer> lookups_;
    std::vector<bool> barriers_;
    std::uint64_t connections_ = 0;
    std::vector<wire::Id> local_identities_;
    std::vector<AppendToLog> log_;
    std::size_t synced_ = 0;  // records of log_
    Zxid log_begin_;
    HardState hard_state_;
    CheckpointModel checkpoint_;
    CheckpointModel installing_;
    std::deque<Input> owed_;  // by the disk, in order
    std::map<ConnectionId, std::deque<std::string>> inbox_;
    std::map<ConnectionId, bool> closed_;
    std::vector<ConnectionId> closing_;
    std::map<ConnectionId, bool> paused_;
    std::vector<StateImages> checkpoints_;
    std::vector<Event> events_;
    std::vector<Audited> audited_;
    std::string transcript_;
};

}  // namespace zabd::core::test
