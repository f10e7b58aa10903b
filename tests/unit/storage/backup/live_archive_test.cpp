#include "storage/backup/archiver.hpp"
#include "storage/backup/catalog.hpp"
#include "storage/backup/replay.hpp"
#include "storage/backup/store/directory_store.hpp"
#include "storage/backup/verify.hpp"
#include "tests/catch.hpp"
#include "tests/unit/storage/memory_file_system.hpp"
#include "tests/unit/storage/temporary_directory.hpp"
#include "wire/jute.hpp"
#include "zab/branches.hpp"

#include <map>
#include <ranges>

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
    std::string restored(std::optional<HistoryId> wanted = {}) { return restored(store, wanted); }
    static std::string restored(Store& from, std::optional<HistoryId> wanted = {}) {
        const auto letters = LiveArchive{from, {}, wanted}.read([&](const Catalog& catalog) -> Result<std::string> {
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
    Lineage lineage{kHistory};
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
            .point = {Zxid{letters.size()}, digest, ++disk.time_ms}, .lineage = lineage, .timelines = timelines};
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

/// The same files as a bucket, which counts its requests and may withhold some files.
struct CountingBucket final : Store {
    explicit CountingBucket(SharedDisk& shared) : Store({.place = "bucket"}), disk(shared) {}

    Result<std::unique_ptr<storage::Input>> get(const std::string& name, Part part) override {
        ++gets[name];
        return obstacles.contains(name) ? failure(ErrorKind::kIo, name + ": is withheld") : disk.store.get(name, part);
    }
    Result<std::vector<std::string>> list() override {
        ++listings;
        return disk.store.list();
    }
    Result<void> remove(std::span<const std::string> names) override { return disk.store.remove(names); }
    [[nodiscard]] std::optional<ObjectInfo> info_of(const std::string& name) const override {
        return ObjectInfo{disk.memory.content(kPlace / name).size()};
    }
    [[nodiscard]] Obstacle obstacle_of(const std::string& name) const override {
        return obstacles.contains(name) ? obstacles.at(name) : Obstacle::kUnknown;
    }

    [[nodiscard]] std::vector<std::string> names(std::string_view end = "") const {
        auto all = disk.store.list().value();
        std::erase_if(all, [&](const std::string& name) { return !name.ends_with(end); });
        return all;
    }
    /// The regular check's output.
    std::string checked(const RecordPlace& record) {
        gets.clear();
        listings = 0;
        return text_of(verify(*this, {.regular = record}).value());
    }

    SharedDisk& disk;
    std::map<std::string, Obstacle> obstacles;
    std::map<std::string, int> gets;
    int listings = 0;
};

/// Three bases, and `logs` logs after each.
struct AgedArchive {
    explicit AgedArchive(int logs) {
        for (int base = 0; base < 3; ++base) {
            server.write("b", Kind::kBase);
            for (int log = 0; log < logs; ++log) server.write("l");
        }
        bases = bucket.names(".base");
    }

    Result<void> prune() {
        Retention retention({.base_interval = Millis(1)}, {});
        return retention.apply(bucket, server.applied().value(), {}, {});
    }

    SharedDisk disk;
    LetterServer server{disk};
    CountingBucket bucket{disk};
    std::vector<std::string> bases;
    storage::TemporaryDirectory cache;
    RecordPlace record{cache.path(), "one"};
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

TEST_CASE("the newest state needs no file before its base, and a full check reads each file once", "[backup][cost]") {
    AgedArchive archive(3);
    auto& bucket = archive.bucket;
    CHECK(SharedDisk::restored(bucket) == archive.server.letters);
    CHECK(bucket.gets.begin()->first == archive.bases.back());
    bucket.gets.clear();
    CHECK(text_of(verify(bucket).value()).ends_with("all files are whole\n"));
    CHECK(bucket.gets.size() == bucket.names().size());
    CHECK(std::ranges::max(bucket.gets | std::views::values) == 1);
}

TEST_CASE("withheld files that the newest state does not need stop no job", "[backup][cold]") {
    const auto obstacle = GENERATE(Obstacle::kCold, Obstacle::kForbidden);
    const bool only_a_base = GENERATE(true, false);
    AgedArchive archive(20);
    auto& bucket = archive.bucket;
    for (const auto& name : bucket.names())
        if (only_a_base ? name == archive.bases.front() : name < archive.bases.back())
            bucket.obstacles[name] = obstacle;
    CHECK(SharedDisk::restored(bucket) == archive.server.letters);
    CHECK(bucket.checked(archive.record).ends_with(" not read\nno problem found\n"));
    const auto full = verify(bucket).value();
    CHECK(full.problems.empty() == (obstacle == Obstacle::kCold));
    CHECK_FALSE(text_of(full).contains("whole"));
    CHECK(archive.prune());
    CHECK(bucket.names().front() == archive.bases.back());
}

TEST_CASE("a restore names the cold files that it needs, or the base that is missing", "[backup][cold]") {
    AgedArchive archive(3);
    auto& bucket = archive.bucket;
    for (const auto& name : archive.bases) bucket.obstacles[name] = Obstacle::kCold;
    const auto logs = bucket.names(".log");
    const auto said = SharedDisk::restored(bucket);
    CHECK(said.starts_with(archive.bases.back()));
    CHECK(said.contains("the 3 logs of server=0 from " + logs.end()[-3] + " to " + logs.back()));
    CHECK(bucket.checked({}).contains("problem: " + archive.bases.back()));
    REQUIRE(bucket.remove(archive.bases));
    CHECK(SharedDisk::restored(bucket).ends_with("the base backup (*.base) that its logs continue is missing"));
}

TEST_CASE("retention keeps a cold base that may be a single backup, and verify sees no gap there", "[backup][cold]") {
    AgedArchive archive(3);
    auto& bucket = archive.bucket;
    archive.server.letters += 's';
    auto stream = FileStream::base(archive.server, FileStream::Purpose::kBackup).value();
    NewFile file(archive.disk, archive.disk.store.traits(), "unfinished");
    for (auto piece = stream.next(); !piece.value().empty(); piece = stream.next()) REQUIRE(file.add(*piece));
    const auto single = Name::of(file.finish().value()).text();
    archive.server.write("l");
    const auto newest = archive.server.write("b", Kind::kBase);
    CHECK(archive.disk.problems().empty());
    for (int run = 0; run < 2; ++run) CHECK_FALSE(bucket.checked(archive.record).contains("problem:"));

    bucket.obstacles[single] = Obstacle::kCold;
    CHECK(archive.prune().error().where.starts_with("bucket/" + single + ": is old, but stays"));
    CHECK(bucket.names() == std::vector{single, Name{newest.zxid, newest.time_ms}.text()});
}

TEST_CASE("unreadable files whose times contradict their neighbours' are another history", "[backup][cold]") {
    AgedArchive archive(1);
    const auto drill = Name{Zxid::of(1000, 0), archive.disk.time_ms - 86'400'000}.text();
    archive.disk.memory.put(kPlace / drill, "cold");
    archive.bucket.obstacles[drill] = Obstacle::kCold;
    CHECK(SharedDisk::restored(archive.bucket).contains("(its files cannot be read)"));
    CHECK(SharedDisk::restored(archive.bucket, kHistory) == archive.server.letters);
}

TEST_CASE("a base does not vouch for another ensemble's files", "[backup][forks]") {
    SharedDisk disk;
    LetterServer first(disk);
    LetterServer second(disk);
    second.lineage.id = HistoryId{0x2222'2222'2222};
    second.options.position_file += "-of-second";
    for (auto* server : {&first, &second})
        for (const auto kind : {Kind::kBase, Kind::kLog, Kind::kBase})
            server->write(server == &first ? "ff" : "sss", kind);
    CHECK(disk.restored().contains("has several histories"));
    CHECK(disk.restored(first.lineage.id) == first.letters);
    CHECK(disk.restored(second.lineage.id) == second.letters);
}

TEST_CASE("the regular check reads a sample, and then what is new or has changed", "[backup][cost]") {
    AgedArchive archive(25);
    auto& bucket = archive.bucket;
    CHECK(bucket.checked(archive.record).contains(" read now, 0 read earlier, "));
    CHECK(bucket.gets.size() <= 64);
    CHECK(bucket.checked(archive.record).contains("files: 0 read now, "));
    CHECK(bucket.gets.size() == 2);  // the catalog's headers
    for (int log = 0; log < 50; ++log) archive.server.write("n");
    CHECK(bucket.checked(archive.record).contains("files: 50 read now, "));
    CHECK(bucket.checked({archive.cache.path(), "another"}).contains(" read now, 0 read earlier, "));
    for (const auto& nowhere : {Path(), Path("/proc/nowhere")}) {
        CHECK(bucket.checked({nowhere}).contains("no record can be kept"));
        CHECK(bucket.gets.size() <= 64);
    }

    const auto logs = bucket.names(".log");
    const auto cut = kPlace / logs.at(60);
    archive.disk.memory.put(cut, archive.disk.memory.content(cut).substr(0, 20));
    REQUIRE(bucket.remove(std::vector{logs.at(3)}));
    for (int run = 0; run < 2; ++run) {
        const auto said = bucket.checked(archive.record);
        CHECK(said.contains(logs.at(4) + ": the file before it is missing"));
        CHECK(said.contains("problem: bucket/" + logs.at(60)));
        CHECK(bucket.listings == 1);
    }
}

TEST_CASE("a fragment that a later log replaces is no corruption, but a log that was cut later is", "[backup]") {
    const bool was_continued = GENERATE(false, true);
    AgedArchive archive(1);
    auto& disk = archive.disk;
    auto& server = archive.server;
    const auto position = disk.memory.content(server.options.position_file);
    const auto cut = kPlace / server.write("x").text();
    const auto whole = disk.memory.content(cut);
    if (!was_continued) disk.memory.put(server.options.position_file, position);
    server.write("y");
    disk.memory.put(cut, whole.substr(0, GENERATE(false, true) ? whole.size() - 12 : 20));
    CHECK(disk.problems().size() == (was_continued ? 1 : 0));
    CHECK((disk.restored() == server.letters) != was_continued);
    for (int run = 0; run < 2; ++run)
        CHECK(archive.bucket.checked(archive.record).contains("problem:") == was_continued);
}

TEST_CASE("without a record, the names of old files show a gap", "[backup][cost]") {
    AgedArchive archive(30);
    auto& bucket = archive.bucket;
    const auto logs = bucket.names(".log");
    const bool before_base = GENERATE(false, true);
    REQUIRE(bucket.remove(std::span(logs).subspan(before_base ? 30 : 5, 1)));
    CHECK(bucket.checked({}).contains("problem: a gap: no file has the states"));
    CHECK(bucket.listings == 1);
}

}  // namespace zabd::backup
