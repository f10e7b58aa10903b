// The archive of a simulated history, on a disk that fills up, fails and loses its power. Whatever is restored from it must
// be the model's state.
#include "storage/backup/archiver.hpp"
#include "storage/backup/forwarder.hpp"
#include "storage/backup/replay.hpp"
#include "storage/backup/store/directory_store.hpp"
#include "storage/backup/verify.hpp"
#include "tests/catch.hpp"
#include "tests/sim/disk.hpp"
#include "tests/sim/world.hpp"

#include <ranges>

namespace zabd::sim {
namespace {

/// A snapshot in small pieces.
class WrittenCheckpoint final : public storage::SnapshotSource {
public:
    explicit WrittenCheckpoint(const core::ImportedState& state) : zxid_(state.zxid()) {
        const auto& [acls, tree, quotas, tenants, credentials] = state.state();
        wire::SnapshotEncoder out(bytes_);
        out.begin_sessions(state.sessions().size());
        for (const auto& [id, timeout] : state.sessions().all())
            out.add(wire::SnapshotSession{id, static_cast<std::int32_t>(timeout.count())});
        out.begin_acls(acls.size());
        for (const auto& list : acls.images())
            out.add(wire::SnapshotAcl{std::to_underlying(list.id), *list.encoded_list});
        tree.for_each_in_subtree(*tree.find("/"), [&](const znode::Node& node) {
            const auto acl = node.acl == AclId::kOpen ? wire::kOpenAclInStream : std::to_underlying(node.acl);
            out.add(wire::element_of(tree.record_of(node), tree.path_of(node), node.data, acl));
        });
        out.end();
    }

    [[nodiscard]] Zxid zxid() const override { return zxid_; }
    Result<bool> next(std::string& out, std::size_t) override {
        const auto piece = bytes_.size() / 2 + 100;
        out += bytes_.substr(0, piece);
        return !bytes_.erase(0, piece).empty();
    }

private:
    Zxid zxid_;
    std::string bytes_;
};

/// Goes through a history again. Its checkpoint lags, its log is ahead, and it discards all that it may.
class ReplayedServer final : public backup::Source {
public:
    ReplayedServer(const History& history, Random& random) : history_(history), random_(random) {}

    [[nodiscard]] Zxid zxid() const { return applied_.zxid_seen(); }
    [[nodiscard]] bool at_end() const { return !history_.behind(zxid()); }
    [[nodiscard]] Instant now() const { return Instant{Millis(time_ms_)}; }

    std::int64_t clock_error_ms = 0;
    Lineage lineage{.id = HistoryId{0x1111'1111'1111}};

    Result<backup::SourceState> applied() override {
        const auto stride = history_.transactions() / 40 + 2;
        time_ms_ += static_cast<std::int64_t>(1 + random_.below(1000));
        advance(applied_, random_.below(stride), kZxidUnknown);
        advance(checkpointed_, random_.below(stride), zxid());
        log_begin_ = std::max(log_begin_, std::min(kept_, checkpointed_.zxid_seen()));
        const auto digest = static_cast<std::int64_t>(applied_.state().state().tree.digest());
        return backup::SourceState{.point = {zxid(), digest, time_ms_ + clock_error_ms}, .lineage = lineage};
    }
    Result<std::unique_ptr<storage::SnapshotSource>> checkpoint() override {
        return std::make_unique<WrittenCheckpoint>(checkpointed_.state());
    }
    Result<std::vector<LogRecord>> read_log(Zxid after) override {
        if (after < log_begin_) return failure(ErrorKind::kCorrupt, "discarded");
        std::vector<LogRecord> records;
        for (auto next = history_.behind(after); next && records.size() < 20; next = history_.behind(*next))
            records.push_back({*next, history_.record(*next).txn});
        return records;
    }
    void keep_log_after(Zxid zxid) override { kept_ = zxid; }
    Result<void> pace(std::size_t) override { return {}; }

private:
    void advance(backup::Replay& replay, std::uint64_t count, Zxid limit) const {
        for (auto next = history_.behind(replay.zxid_seen()); next && *next <= limit && count-- > 0;
             next = history_.behind(*next))
            REQUIRE(replay.apply(*backup::Transaction::of(history_.record(*next).txn.view())));
    }

    const History& history_;
    Random& random_;
    backup::Replay applied_{backup::Replay::Filter{}};
    backup::Replay checkpointed_{backup::Replay::Filter{}};
    Zxid kept_, log_begin_;
    std::int64_t time_ms_ = 1'800'000'000'000;
};

void check_state(const core::ImportedState& state, const Model& model) {
    const auto& [acls, tree, quotas, tenants, credentials] = state.state();
    CHECK(state.sessions().size() == model.sessions().size());
    CHECK(tree.node_count() == model.nodes().size());
    for (const auto& [path, expected] : model.nodes()) {
        CAPTURE(path);
        const auto* node = tree.find(path);
        REQUIRE(node);
        CHECK(node->data.view() == expected.data.value_or(""));
        CHECK(znode::stat_of(*node) == model.stat_of(expected));
        CHECK(acls.list(node->acl).at(0).permissions == expected.permissions);
    }
}

/// Keeps its objects in /archive, and replaces none. Any call may fail, and a put may do so after it has taken effect.
class FlakyBucket final : public backup::Store {
public:
    FlakyBucket(Disk& disk, std::function<bool()> fails)
        : Store({.place = "bucket", .staging = "/outbox", .compressed = true}),
          disk_(disk),
          objects_(disk, "/archive"),
          fails_(std::move(fails)) {}

    Result<void> put(const std::string& name) override {
        ZABD_TRY(call());
        const auto bytes = ZABD_TRY(storage::read_file(disk_, traits().staging / name));
        const auto path = objects_.address_of(name);
        if (disk_.open_to_read(path) && disk_.content(path) != bytes) return failure(ErrorKind::kInUse, "other bytes");
        ZABD_TRY(storage::replace_file(disk_, path, bytes));
        return call();
    }
    Result<std::unique_ptr<storage::Input>> get(const std::string& name, Part part) override {
        ZABD_TRY(call());
        return objects_.get(name, part);
    }
    Result<std::vector<std::string>> list() override {
        ZABD_TRY(call());
        return objects_.list();
    }
    Result<void> remove(std::span<const std::string> names) override {
        for (const auto& name : names | std::views::reverse) {
            ZABD_TRY(call());
            ZABD_TRY(objects_.remove({&name, 1}));
        }
        return {};
    }
    [[nodiscard]] Result<void> check() const override { return state_; }

private:
    Result<void> call() {
        if (fails_()) state_ = failure(ErrorKind::kIo, "the bucket is down");
        return state_;
    }

    Disk& disk_;
    backup::DirectoryStore objects_;
    std::function<bool()> fails_;
    Result<void> state_;
};

struct ArchiveRun {
    explicit ArchiveRun(std::uint64_t seed)
        : world({.seed = seed, .planted = {}}), random(seed), server(world.history(), random) {
        world.run();
        disk.coin = [this] { return random.coin(); };
        options.on_stored = [this](const backup::Name& name) -> Result<void> {
            if (faulty && random.per_mille(100)) return failure(ErrorKind::kIo, "the command failed");
            delivered.insert(name);
            return {};
        };
        options.on_gap = [](const std::string& why) { FAIL(why); };
    }

    void use_bucket() {
        options.open_store = [this] {
            return std::make_unique<FlakyBucket>(disk, [this] { return faulty && random.per_mille(40); });
        };
    }

    /// A log, and some pieces of a base if one is due.
    Result<void> step(backup::Archiver& archiver, std::uint64_t pieces = 1000) {
        auto outcome = archiver.archive_log(server.now());
        while (outcome && archiver.base_is_due() && pieces-- > 0)
            outcome = archiver.continue_base(server.now(), backup::Archiver::Pace::kThrottled);
        return outcome;
    }

    void archive_with_faults() {
        std::optional<backup::Archiver> archiver;
        while (!server.at_end() || !archiver) {
            if (!archiver) {
                server.keep_log_after({});
                archiver.emplace(disk, server, options, server.now());
            }
            if (random.per_mille(300)) disk.cut_after(random.below(20));
            disk.capacity = random.per_mille(200) ? disk.used_bytes() + random.below(2000) : UINT64_MAX;
            const auto before = server.zxid();
            const bool logs = archiver->position().has_value();  // a first base has only the state at its beginning
            if (step(*archiver, random.below(20)) && archiver->position()) {
                promised = logs ? before : archiver->position()->file.zxid;
                if (!first) first = archiver->position()->file.zxid;
            }
            if (disk.cut()) {
                archiver.reset();
                cut_power();
            }
            disk.do_not_cut();
        }
        faulty = false;
        disk.capacity = UINT64_MAX;
        if (!archiver) archiver.emplace(disk, server, options, server.now());
        REQUIRE(step(*archiver));
        promised = server.zxid();
        archiver.reset();
        cut_power();
    }

    void cut_power() {
        std::vector<bool> kept(disk.unsynced().size());
        for (auto&& one : kept) one = random.coin();
        disk.crash(kept);
        if (!first) return;
        const auto highest = catalog().files().rbegin()->first.zxid;
        REQUIRE(highest >= promised);
        check_restore(highest);
    }

    [[nodiscard]] backup::Catalog catalog() { return backup::Catalog::open(store).value(); }

    [[nodiscard]] std::vector<backup::Name> names_of(backup::Kind kind) {
        std::vector<backup::Name> names;
        for (const auto files = catalog(); const auto& [name, path] : files.files())
            if (name.kind == kind) names.push_back(name);
        return names;
    }

    void check_restore(Zxid zxid, std::optional<HistoryId> history = {}) {
        CAPTURE(zxid.value);
        const auto files = catalog();
        const auto line = backup::HistoryChain::choose(files, history, {});
        backup::Replay replay({});
        if (const auto read = line ? replay.read_to(*line, zxid) : std::unexpected(line.error()); !read)
            FAIL(read.error().where);
        CHECK(replay.state().zxid() == zxid);
        check_state(replay.state(), world.history().model_at(zxid));
    }

    World world;
    Random random;
    ReplayedServer server;
    Disk disk;
    backup::DirectoryStore store{disk, "/archive"};
    backup::ArchiverOptions options{.open_store = [this] { return std::make_unique<backup::DirectoryStore>(store); },
                                    .position_file = "/data/position",
                                    .bases = {.base_interval = Millis(4000), .keep_time = std::chrono::days(1)}};
    bool faulty = true;
    std::optional<Zxid> first;  // from here on the archive must have every state
    Zxid promised;
    std::set<backup::Name> delivered;
};

constexpr std::uint64_t kArchiveSeeds = ZABD_SIM_SLOW ? 2 : 20;

}  // namespace

TEST_CASE("every moment of an archive is the model's state, whatever happened to its disk", "[backup]") {
    const auto seed = GENERATE(range<std::uint64_t>(1, kArchiveSeeds + 1));
    CAPTURE(seed);
    ArchiveRun run(seed);
    if (GENERATE(false, true)) run.use_bucket();
    run.archive_with_faults();
    CHECK(backup::verify(run.store).value().problems == std::vector<std::string>{});
    const auto& history = run.world.history();
    for (auto zxid = run.first; zxid; zxid = history.behind(*zxid))
        if (run.random.below(history.transactions() + 1) < 10) run.check_restore(*zxid);
}

TEST_CASE("old files go only when both their age and their number allow it", "[backup]") {
    const auto seed = GENERATE(range<std::uint64_t>(1, kArchiveSeeds / 2 + 1));
    CAPTURE(seed);
    ArchiveRun run(seed);
    if (GENERATE(false, true)) run.use_bucket();
    run.options.bases.keep_bases = seed % 2 == 0 ? 3 : 1;
    run.options.bases.keep_time = Millis(seed % 2 == 0 ? 0 : 9000);
    run.archive_with_faults();
    backup::Archiver archiver(run.disk, run.server, run.options, run.server.now());
    for (int step = 0; step < 60; ++step) REQUIRE(run.step(archiver));

    const auto report = backup::verify(run.store).value();
    CHECK(report.problems == std::vector<std::string>{});
    REQUIRE(report.spans.size() == 1);
    const auto& span = report.spans.front();
    CHECK(span.bases >= run.options.bases.keep_bases);
    CHECK(span.bases <= 4);
    CHECK(Millis(span.last.time_ms - span.first.time_ms) >= run.options.bases.keep_time);
}

TEST_CASE("a clock that jumps takes no file that is still to be kept", "[backup]") {
    const auto seed = GENERATE(range<std::uint64_t>(1, kArchiveSeeds / 4 + 2));
    CAPTURE(seed);
    ArchiveRun run(seed);
    run.faulty = false;
    std::optional<backup::Archiver> archiver;
    for (int step = 0; step < 100; ++step) {
        constexpr std::int64_t kEightDaysMs = 8 * 86'400'000;
        if (step % 30 == 0) archiver.emplace(run.disk, run.server, run.options, run.server.now());
        if (run.random.per_mille(200))
            run.server.clock_error_ms = (static_cast<std::int64_t>(run.random.below(3)) - 1) * kEightDaysMs;
        REQUIRE(run.step(*archiver));
    }
    CHECK(run.catalog().files().size() == run.delivered.size());
    CHECK(backup::verify(run.store).value().problems == std::vector<std::string>{});
    run.check_restore(run.server.zxid());
}

TEST_CASE("logs are archived while a base is being written", "[backup]") {
    ArchiveRun run(1);
    run.faulty = false;
    backup::Archiver archiver(run.disk, run.server, run.options, run.server.now());
    REQUIRE(run.step(archiver));
    while (!archiver.base_is_due()) REQUIRE(run.step(archiver, 0));
    REQUIRE(run.step(archiver, 1));
    const auto before = archiver.position()->file.zxid;
    for (int step = 0; step < 5; ++step) REQUIRE(run.step(archiver, 0));
    CHECK(archiver.position()->file.zxid > before);
    CHECK(run.names_of(backup::Kind::kBase).size() == 1);
    REQUIRE(run.step(archiver));
    CHECK(run.names_of(backup::Kind::kBase).size() == 2);
    run.check_restore(archiver.position()->file.zxid);
}

TEST_CASE("fragments in a bucket do not stop the archive, and do not fill the bucket", "[backup]") {
    ArchiveRun run(1);
    run.faulty = false;
    run.options.bases.base_interval = std::chrono::days(1);
    const int spoiled = GENERATE(1, 2, 1000);
    const auto kind = GENERATE(backup::Kind::kBase, backup::Kind::kLog);
    int fragments = 0;
    run.options.open_store = [&] {
        for (const auto& text : run.disk.list("/outbox").value_or(std::vector<std::string>())) {
            const auto name = backup::Name::parse_start(text);
            if (!name || name->kind != kind || fragments == spoiled || run.disk.open_to_read("/archive/" + text))
                continue;
            run.disk.put("/archive/" + text, run.disk.content("/outbox/" + text).substr(0, 30));
            ++fragments;
        }
        return std::make_unique<FlakyBucket>(run.disk, [] { return false; });
    };
    backup::Archiver archiver(run.disk, run.server, run.options, run.server.now());
    for (int step = 0; step < 30; ++step) (void)run.step(archiver);
    CHECK(fragments == std::min(spoiled, 4));
    REQUIRE(run.step(archiver).has_value() == (fragments == spoiled));
    if (fragments == spoiled) run.check_restore(run.server.zxid());
}

TEST_CASE("a base that disappears is replaced", "[backup]") {
    ArchiveRun run(1);
    run.faulty = false;
    run.options.bases.base_interval = std::chrono::days(1);
    run.options.idle_interval = Millis(1000);
    int gaps = 0;
    run.options.on_gap = [&](const std::string&) { ++gaps; };
    backup::Archiver archiver(run.disk, run.server, run.options, run.server.now());
    for (int step = 0; step < 5; ++step) REQUIRE(run.step(archiver));
    REQUIRE(run.store.remove(std::vector{run.names_of(backup::Kind::kBase).at(0).text()}));
    for (int step = 0; step < 20; ++step) REQUIRE(run.step(archiver));
    CHECK(gaps == 1);
    run.check_restore(run.server.zxid());
}

TEST_CASE("an idle server makes a stale archive fresh as soon as it starts", "[backup]") {
    ArchiveRun run(1);
    run.faulty = false;
    run.options.bases.base_interval = std::chrono::days(1);
    {
        backup::Archiver before(run.disk, run.server, run.options, run.server.now());
        while (!run.server.at_end()) REQUIRE(run.step(before));
        REQUIRE(run.step(before));
    }
    const auto logs = run.names_of(backup::Kind::kLog).size();
    run.server.clock_error_ms = GENERATE(0, 600'000);  // how long it was down
    backup::Archiver after(run.disk, run.server, run.options, run.server.now());
    REQUIRE(after.archive_log(run.server.now()));
    CHECK(run.names_of(backup::Kind::kLog).size() == logs + (run.server.clock_error_ms == 0 ? 0 : 1));
}

TEST_CASE("retention removes nothing if the store fails at any read", "[backup]") {
    ArchiveRun run(1);
    run.use_bucket();
    run.archive_with_faults();
    const auto before = run.store.list().value();
    backup::Retention retention({.base_interval = Millis(4000), .keep_time = {}}, {});
    for (int good_calls = 0; run.store.list() == before; ++good_calls) {
        FlakyBucket bucket(run.disk, [left = good_calls]() mutable { return left-- == 0; });
        REQUIRE_FALSE(retention.apply(bucket, run.server.applied().value(), {}, {}));
    }
    CHECK(run.store.list().value().size() == before.size() - 1);
    CHECK(backup::verify(run.store).value().problems == std::vector<std::string>{});
}

TEST_CASE("a command beside the directory gets every state, whatever happened to the disk", "[backup]") {
    struct Command final : backup::Store {
        explicit Command(Disk& shared) : Store({.place = "command", .staging = "/archive"}), disk(shared) {}
        Result<void> put(const std::string& name) override {
            return storage::replace_file(disk, "/copy/" + name, disk.content("/archive/" + name));
        }
        Disk& disk;
    };
    ArchiveRun run(GENERATE(range<std::uint64_t>(1, kArchiveSeeds / 4 + 2)));
    backup::Forwarder forwarder(run.disk, {[&] { return std::make_unique<Command>(run.disk); }, "/queue",
                                           run.options.position_file, run.options.on_gap});
    run.options.on_stored = [&](const backup::Name& name) {
        if (run.random.per_mille(300)) (void)forwarder.archive_log({});
        if (forwarder.base_is_due() && run.random.per_mille(100)) (void)forwarder.continue_base({}, {});
        return backup::Forwarder::enqueue(run.disk, "/queue", name);
    };
    run.archive_with_faults();
    REQUIRE(forwarder.archive_log({}));
    backup::DirectoryStore copy(run.disk, "/copy");
    const auto report = backup::verify(copy).value();
    CHECK(report.problems == std::vector<std::string>{});
    CHECK(report.spans.back().last.zxid == run.promised);
    while (forwarder.base_is_due()) REQUIRE((forwarder.continue_base({}, {}) && forwarder.archive_log({})));
    CHECK(run.disk.list("/queue").value().empty());
}

TEST_CASE("a corrupt base is passed over, and retention keeps the one before it", "[backup]") {
    ArchiveRun run(1);
    run.archive_with_faults();
    const auto bases = run.names_of(backup::Kind::kBase);
    REQUIRE(bases.size() > 2);
    const auto newest = run.store.address_of(bases.back().text());
    run.disk.put(newest, run.disk.content(newest) + "rot");
    run.check_restore(run.server.zxid());

    backup::Retention retention({.base_interval = Millis(4000), .keep_time = {}}, {});
    REQUIRE(retention.apply(run.store, run.server.applied().value(), {}, {}));
    CHECK(run.names_of(backup::Kind::kBase) == std::vector(bases.end() - 2, bases.end()));
    run.check_restore(run.server.zxid());
}

TEST_CASE("files without an id belong to the history that continues them, and to no other", "[backup]") {
    ArchiveRun run(1);
    run.faulty = false;
    const auto named = std::exchange(run.server.lineage, {});
    const bool continues = GENERATE(true, false);
    std::optional<backup::Archiver> archiver(std::in_place, run.disk, run.server, run.options, run.server.now());
    for (int step = 0; step < 5; ++step) REQUIRE(run.step(*archiver));
    const auto unnamed = archiver->position()->file.zxid;
    run.server.lineage = named;
    if (!continues) run.options.position_file = "/data/another";
    archiver.emplace(run.disk, run.server, run.options, run.server.now());
    for (int step = 0; step < 5; ++step) REQUIRE(run.step(*archiver));
    const auto catalog = run.catalog();
    CHECK(catalog.histories().size() == (continues ? 1 : 2));
    CHECK(backup::HistoryChain::choose(catalog, {}, {}).has_value() == continues);
    run.check_restore(unnamed, continues ? named.id : catalog.histories().front().lineage.id);
}

TEST_CASE("a changed bit or a missing end is noticed anywhere in a file", "[backup]") {
    ArchiveRun run(1);
    run.archive_with_faults();
    const auto catalog = run.catalog();
    for (const auto& name : catalog.files() | std::views::keys) {
        const auto path = catalog.address_of(name);
        const auto whole = run.disk.content(path);
        for (std::size_t at = 0; at < whole.size(); at += 1 + run.random.below(at / 2 + 1)) {
            auto changed = whole;
            changed[at] = static_cast<char>(changed[at] ^ 1 << run.random.below(8));
            for (const auto& content : {changed, whole.substr(0, at), whole + '\0'}) {
                run.disk.put(path, content);
                auto reader = catalog.reader(name);
                REQUIRE_FALSE((reader && reader->read({})));
            }
        }
    }
}

}  // namespace zabd::sim
