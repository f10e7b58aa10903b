#include "storage/backup/archiver.hpp"
#include "storage/backup/catalog.hpp"
#include "storage/backup/replay.hpp"
#include "storage/backup/store/directory_store.hpp"
#include "storage/backup/verify.hpp"
#include "tests/catch.hpp"
#include "tests/unit/storage/memory_file_system.hpp"
#include "wire/jute.hpp"
#include "zab/branches.hpp"

namespace zabd::backup {
namespace {

using Path = std::filesystem::path;
const Path kPlace = "/no-archive";
constexpr HistoryId kHistory{0x1111'1111'1111};
const wire::SnapshotNode kRoot{.path = "/", .acl = wire::kOpenAclInStream};

struct EmptyCheckpoint final : storage::SnapshotSource {
    [[nodiscard]] Zxid zxid() const override { return {}; }
    Result<bool> next(std::string& out, std::size_t) override {
        wire::SnapshotEncoder snapshot(out);
        snapshot.begin_sessions(0);
        snapshot.begin_acls(0);
        snapshot.add(kRoot);
        snapshot.end();
        return false;
    }
};

/// The archive's disk, on which a test can act before a file is opened.
struct SharedDisk final : storage::FileSystem {
    storage::MemoryFileSystem memory;
    DirectoryStore store{*this, kPlace};
    std::function<void()> before_open = [] {};
    std::int64_t time_ms = 1'800'000'000'000;

    Result<std::unique_ptr<storage::File>> open(const Path& path) override {
        before_open();
        return memory.open(path);
    }
    Result<std::unique_ptr<storage::File>> create(const Path& path, bool) override { return memory.create(path, true); }
    Result<void> rename(const Path& from, const Path& to) override { return memory.rename(from, to); }
    Result<void> remove(const Path& path) override { return memory.remove(path); }
    Result<void> sync_directory(const Path&) override { return {}; }
    Result<std::vector<std::string>> list(const Path& path) override { return memory.list(path); }

    /// The letters of the last state, or the error.
    std::string restored(std::optional<HistoryId> wanted = {}) {
        const auto letters = LiveArchive{store, {}, wanted}.read([&](const Catalog& catalog) -> Result<std::string> {
            const auto line = HistoryChain::choose(catalog, wanted, {});
            if (!line) return std::unexpected(line.error());
            Replay replay({});
            if (auto read = replay.read_to(*line, line->names().back().zxid); !read)
                return std::unexpected(read.error());
            std::string text(replay.state().sessions().size(), '?');
            for (const auto& [id, timeout] : replay.state().sessions().all())
                text.at(static_cast<std::size_t>(id) - 1) = static_cast<char>(timeout.count());
            return text;
        });
        return letters ? *letters : letters.error().where;
    }

    std::vector<std::string> problems(std::optional<HistoryId> wanted = {}) {
        return verify(store, {wanted}).value().problems;
    }
};

/// A standalone server. Each transaction opens a session with a letter as its timeout, so no digest shows a mix-up.
struct LetterServer final : Source {
    explicit LetterServer(SharedDisk& shared) : disk(shared) { restart(); }

    SharedDisk& disk;
    std::string letters;
    Timelines timelines;
    ArchiverOptions options{.open_store = [store = disk.store] { return std::make_unique<DirectoryStore>(store); },
                            .position_file = "/data/position",
                            .bases = {.keep_bases = 1000}};

    [[nodiscard]] HistoryId branch() const { return static_cast<HistoryId>(timelines.back().id); }

    void restart() {
        const Timeline next{TimelineId{++disk.time_ms}, Zxid{letters.size()}, Zxid{letters.size() + 1}, true};
        timelines = zab::extended(timelines, next);
    }

    LetterServer clone() {
        auto copy = *this;
        copy.options.position_file += "-of-clone";
        disk.memory.put(copy.options.position_file, disk.memory.content(options.position_file));
        copy.restart();
        return copy;
    }

    /// Returns the archive's new position.
    Name write(std::string_view more, Kind kind = Kind::kLog) {
        letters += more;
        options.bases.base_interval = Millis(kind == Kind::kBase ? 0 : 1'000'000);
        Archiver archiver(disk, *this, options, {});
        REQUIRE(archiver.archive_log({}));
        while (archiver.base_is_due()) REQUIRE(archiver.continue_base({}, Archiver::Pace::kThrottled));
        return archiver.position().value().file;
    }

    Result<SourceState> applied() override {
        core::ImportedState state;
        REQUIRE((state.add(kRoot) && state.load(Zxid{})));
        const auto digest = static_cast<std::int64_t>(state.state().tree.digest());
        return SourceState{
            .point = {Zxid{letters.size()}, digest, ++disk.time_ms}, .lineage = {kHistory}, .timelines = timelines};
    }
    Result<std::unique_ptr<storage::SnapshotSource>> checkpoint() override {
        return std::make_unique<EmptyCheckpoint>();
    }
    Result<std::vector<LogRecord>> read_log(Zxid after) override {
        const Zxid next{after.value + 1};
        const wire::TxnHeader header{
            .session = static_cast<SessionId>(next.value), .zxid = next, .type = wire::OpCode::kCreateSession};
        const auto bytes = wire::encoded(header) + wire::encoded(std::int32_t{letters.at(after.value)});
        return std::vector<LogRecord>{{next, Bytes::copy_of(bytes)}};
    }
    void keep_log_after(Zxid) override {}
    Result<void> pace(std::size_t) override { return {}; }
};

}  // namespace

TEST_CASE("branches are kept apart in whichever order their files were written", "[backup][forks]") {
    const unsigned turns = GENERATE(range(1U, 31U));
    CAPTURE(turns);
    SharedDisk disk;
    LetterServer original(disk);
    original.write("t");
    original.write("t");
    auto clone = original.clone();
    for (unsigned turn = 0; turn < 5; ++turn) (turns >> turn & 1) != 0 ? clone.write("c") : original.write("oo");

    for (const auto& ambiguous_history : {disk.restored(), disk.restored(kHistory), disk.problems().at(0)}) {
        CAPTURE(ambiguous_history);
        CHECK(ambiguous_history.contains("has forked"));
        CHECK(ambiguous_history.contains(history_text(original.branch())));
        CHECK(ambiguous_history.contains(history_text(clone.branch())));
    }
    CHECK(disk.problems().size() == 1);
    CHECK(disk.restored(original.branch()) == original.letters);
    CHECK(disk.restored(clone.branch()) == clone.letters);

    original.options.bases.keep_bases = 1;
    const auto expired = original.write("o", Kind::kBase);
    original.write("o", Kind::kBase);
    CHECK_FALSE(disk.open(kPlace / expired.text()));
    const auto named_before = clone.branch();
    clone.restart();
    clone.write("d");
    CHECK(disk.restored(named_before) == clone.letters);
    CHECK(disk.restored(original.branch()) == original.letters);
    CHECK(disk.problems(original.branch()).empty());
}

TEST_CASE("a server owns no file of a clone, even before it has archived a write of its own", "[backup][forks]") {
    SharedDisk disk;
    LetterServer original(disk);
    const auto trunk = original.write("t");
    auto clone = original.clone();
    for (int file = 0; file < 4; ++file) clone.write("c");
    const Zxid last{GENERATE(1U, 3U, 9U)};
    const auto own = Catalog::open(disk.store)->files_of({kHistory}, committed_branch(original.timelines, last));
    CHECK(own.value().names == std::vector{trunk});
}

TEST_CASE("the archiver does not continue a file of another branch", "[backup][forks]") {
    SharedDisk disk;
    LetterServer original(disk);
    original.write("t");
    auto clone = original.clone();
    original.write("o");
    clone.options.position_file = original.options.position_file;
    CHECK(clone.write("ccc").kind == Kind::kBase);
    CHECK(disk.restored(clone.branch()) == "tccc");
}

TEST_CASE("restarts and downgrades are no fork, logs stay small, and few headers are read", "[backup][forks]") {
    SharedDisk disk;
    LetterServer server(disk);
    server.write("t");
    server.timelines.clear();
    auto last = server.write("old release");
    for (std::size_t start = 0; start < kTimelinesMax + 10; ++start) {
        server.restart();
        server.letters += 'n';
        if (start % 8 < 2) last = server.write("");
    }
    CHECK(disk.restored() == server.letters);
    CHECK(disk.problems().empty());
    CHECK(disk.memory.content(kPlace / last.text()).size() < 400);
    CHECK(Catalog::open(disk.store)->headers_read(kHistory).size() == 2);
}

TEST_CASE("retention may run at any moment of a restore or a verification", "[backup]") {
    const bool verifies = GENERATE(false, true);
    const auto next = GENERATE(Kind::kLog, Kind::kBase);  // a base replaces all files that were listed
    for (int moment = 0, opened = 0; moment <= opened; ++moment) {
        CAPTURE(verifies, next, moment);
        SharedDisk disk;
        LetterServer server(disk);
        for (const auto kind : {Kind::kBase, Kind::kLog, Kind::kBase, Kind::kLog}) server.write("a", kind);
        server.options.bases.keep_bases = 1;
        opened = 0;
        disk.before_open = [&] {
            if (opened++ == moment) server.write("b", next);
        };
        if (verifies) CHECK(disk.problems() == std::vector<std::string>());
        if (!verifies) CHECK(disk.restored().substr(0, 4) == "aaaa");
    }
}

TEST_CASE("a file that the listing has missed is not reported as missing", "[backup]") {
    SharedDisk disk;
    LetterServer server(disk);
    server.write("a");
    const auto late = kPlace / server.write("b").text();
    server.write("c");
    REQUIRE(disk.rename(late, kPlace / "unfinished"));
    disk.before_open = [&] { (void)disk.rename(kPlace / "unfinished", late); };
    CHECK(disk.restored() == "abc");
}

}  // namespace zabd::backup
