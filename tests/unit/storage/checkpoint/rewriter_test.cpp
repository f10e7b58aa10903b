#include "storage/checkpoint/rewriter.hpp"

#include "storage/checkpoint/pending_images.hpp"
#include "storage/checkpoint/spare_directory.hpp"
#include "storage/disk/file_watch.hpp"
#include "tests/catch.hpp"
#include "tests/unit/storage/checkpoint_model.hpp"
#include "tests/unit/storage/disk_calls.hpp"
#include "tests/unit/storage/forked.hpp"
#include "tests/unit/storage/temporary_directory.hpp"
#include "tests/unit/storage/threaded.hpp"

#include <lmdb.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <future>
#include <iterator>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <thread>
#include <vector>

using namespace zabd;
using namespace zabd::storage;
using Catch::Matchers::ContainsSubstring;
using namespace std::chrono_literals;
namespace fs = std::filesystem;

namespace {

constexpr RewriteOptions kEagerRewrite{.slack_bytes = 1 << 20, .reserve_bytes = 0, .delay = 0s, .recent = 0s};
constexpr std::uint64_t kNodesBeforeDeletion = 10'000;  // the survivors need several slices

/// A store with its rewriter, and what it ought to hold.
class Rewritten {
public:
    explicit Rewritten(const fs::path& directory, const RewriteOptions& options = kEagerRewrite) {
        auto opened = LmdbStore::open({.directory = directory}, model.visitor(), summary);
        REQUIRE((opened ? "" : opened.error().where) == "");
        store = std::move(*opened);
        rewriter.emplace(options, *store);
    }

    /// The images of the next batch.
    [[nodiscard]] StateImages images_of(std::vector<NodeImage> nodes) const {
        auto images = storage::images_at(summary.zxid.counter() + 1, std::move(nodes));
        images.next_node = NodeId{1'000'000};
        return images;
    }

    Result<void> commit(const StateImages& images) {
        PendingImages pending(Zxid{});
        pending.add(images);
        auto committed = rewriter->commit(pending.batch());
        if (!committed) return committed;
        model.apply(images);
        summary.zxid = images.zxid;
        return {};
    }
    Result<void> set(std::uint64_t id) { return commit(images_of({node(id, "n", "changed")})); }

    Rewriter::Next step() {
        const auto next = rewriter->step(now += 1s);
        REQUIRE(next);
        return *next;
    }
    /// Steps until the rewriter has to wait.
    Rewriter::Next settle() {
        for (int steps = 0; steps < 1000; ++steps)
            if (const auto next = step(); next != Rewriter::Next::kAfterPause) return next;
        FAIL("the rewriter does not come to an end");
        return {};
    }
    void step_until_exchanged() {
        while (rewrites() == 0) REQUIRE(step() == Rewriter::Next::kAfterPause);
    }
    [[nodiscard]] std::uint64_t rewrites() const { return rewriter->stats().count; }
    [[nodiscard]] const std::string& last_error() const { return rewriter->stats().last_error; }

    /// Closes the store, and checks that a start finds the model.
    void check_restart() {
        const auto directory = store->directory();
        rewriter.reset();
        store.reset();
        const Rewritten again(directory);
        CHECK(again.summary.zxid == summary.zxid);
        CHECK((again.model == model));
    }

    Model model;
    CheckpointSummary summary;
    std::unique_ptr<LmdbStore> store;
    std::optional<Rewriter> rewriter;
    Instant now{};
};

/// A checkpoint of which every tenth node is left.
class SparseCheckpoint {
public:
    SparseCheckpoint() {
        static const TemporaryDirectory original;
        if (fs::is_empty(original.path())) fill(original.path());
        fs::copy(original.path(), path);
    }

private:
    static void fill(const fs::path& directory) {
        Rewritten run(directory);
        std::vector<NodeImage> created, gone;
        for (std::uint64_t id = 1; id <= kNodesBeforeDeletion; ++id) {
            created.push_back(
                node(id, id == 1 ? "" : "n" + std::to_string(id), std::to_string(id) + std::string(900, 'd')));
            if (id % 10 != 1) gone.push_back(deleted(id));
        }
        REQUIRE(run.commit(run.images_of(std::move(created))));
        auto images = run.images_of(std::move(gone));
        images.sessions = {{static_cast<SessionId>(7), 4000}, {static_cast<SessionId>(-1), 5000}};
        images.acls = {{static_cast<AclId>(3), "list"}};
        REQUIRE(run.commit(images));
    }

    TemporaryDirectory top_;

public:
    const fs::path path = top_.path() / "checkpoint";
    const fs::path spare = spare_of(path);
};

/// Returns what `call` returns while these calls of the disk fail.
auto while_failing(const DiskCalls::Failures& failures, const auto& call) {
    const std::shared_ptr<void> restore(nullptr, [](void*) { DiskCalls::instance().fail({}); });
    DiskCalls::instance().fail(failures);
    return call();
}

std::string whole_stream_of(SnapshotSource& source) {
    std::string stream;
    for (;;) {
        const auto more = source.next(stream, 1 << 20);
        REQUIRE(more);
        if (!*more) return stream;
    }
}

/// For a forked process. Begins a read transaction, says so, waits for a byte, and returns the number of nodes.
std::uint64_t count_nodes_when_told(const fs::path& directory, int socket) {
    MDB_env* env = nullptr;
    MDB_txn* transaction = nullptr;
    MDB_dbi nodes = 0;
    MDB_cursor* cursor = nullptr;
    char byte = 0;
    if (mdb_env_create(&env) != 0 || mdb_env_set_maxdbs(env, 5) != 0 ||
        mdb_env_open(env, directory.c_str(), MDB_RDONLY, 0) != 0 ||
        mdb_txn_begin(env, nullptr, MDB_RDONLY, &transaction) != 0 || ::write(socket, "r", 1) != 1 ||
        ::read(socket, &byte, 1) != 1 || mdb_dbi_open(transaction, "nodes", 0, &nodes) != 0 ||
        mdb_cursor_open(transaction, nodes, &cursor) != 0)
        return 0;
    std::uint64_t count = 0;
    for (MDB_val key, value; mdb_cursor_get(cursor, &key, &value, MDB_NEXT) == 0;) ++count;
    return count;
}

}  // namespace

TEST_CASE("a sparse checkpoint becomes a dense one with the same state", "[storage][rewrite]") {
    const SparseCheckpoint sparse;
    Rewritten run(sparse.path);
    const auto before = run.store->sizes();
    CHECK(run.settle() == Rewriter::Next::kAfterBatch);
    CHECK(run.rewrites() == 1);
    CHECK(run.rewriter->stats().bytes_before == before.file_bytes);
    CHECK(run.rewriter->stats().bytes_after == fs::file_size(sparse.path / "data.mdb"));
    CHECK(run.store->size_bytes() <= before.dense_bytes + (1 << 20));
    CHECK(run.store->size_bytes() < before.file_bytes / 5);
    CHECK_FALSE(fs::exists(sparse.spare));
    CHECK(LmdbEnvironment::open(sparse.path, 0).error().code == ErrorKind::kInUse);
    if (GENERATE(false, true)) REQUIRE(run.set(11));
    run.check_restart();
}

TEST_CASE("batches between the slices of a rewrite reach the copy", "[storage][rewrite]") {
    const auto seed = GENERATE(range(1u, 5u));
    CAPTURE(seed);
    std::mt19937 random(seed);
    const SparseCheckpoint sparse;
    Rewritten run(sparse.path);
    for (int batches = 0; run.step(), run.rewrites() == 0; ++batches) {
        REQUIRE(batches < 100);
        std::vector<NodeImage> nodes;
        for (std::uint64_t id = 11; id < kNodesBeforeDeletion + 300 * batches; id += 10 * (1 + random() % 40)) {
            const auto data = random() % 5 == 0 ? std::nullopt : std::optional(std::string(random() % 5000, 'x'));
            nodes.push_back(random() % 4 == 0 ? deleted(id) : node(id, "other", data, random() % 3 != 0));
        }
        auto images = run.images_of(std::move(nodes));
        images.sessions = {{static_cast<SessionId>(7), std::nullopt}, {static_cast<SessionId>(-1), batches + 1}};
        images.acls = {{static_cast<AclId>(1 + random() % 5), std::to_string(batches)}};
        REQUIRE(run.commit(images));
    }
    CHECK(run.last_error() == "");
    const auto counted = run.store->sizes().dense_bytes;
    run.check_restart();
    CHECK(Rewritten(sparse.path).store->sizes().dense_bytes == counted);
}

TEST_CASE("changes to all copied records take several slices to reach the copy", "[storage][rewrite]") {
    const SparseCheckpoint sparse;
    Rewritten run(sparse.path);
    for (int n = 0; n < 3; ++n) run.step();
    REQUIRE(run.rewrites() == 0);
    std::vector<NodeImage> nodes;
    for (const auto& [id, unused] : run.model.nodes) nodes.push_back(node(std::to_underlying(id), "n", "short"));
    REQUIRE(run.commit(run.images_of(std::move(nodes))));
    run.step_until_exchanged();
    run.check_restart();
}

TEST_CASE("a kill at any call of a rewrite leaves a whole checkpoint, and the next start cleans up",
          "[storage][rewrite]") {
    std::uint64_t kills = 0;
    for (bool killed = true; killed; ++kills) {
        CAPTURE(kills);
        const SparseCheckpoint sparse;
        const auto expected = Rewritten(sparse.path).model;
        const auto ending = run_forked([&] {
            Rewritten run(sparse.path);
            DiskCalls::instance().die_before(kills + 1);
            run.settle();
        });
        killed = ending.exit_code == DiskCalls::kKilled;
        REQUIRE((killed || ending.exit_code == 0));
        Rewritten run(sparse.path);
        REQUIRE((run.model == expected));
        CHECK(run.settle() == Rewriter::Next::kAfterBatch);
        CHECK(run.store->size_bytes() <= 2 << 20);
        CHECK_FALSE(fs::exists(sparse.spare));
    }
    CHECK(kills > 20);
}

TEST_CASE("the copy and its head are durable before the exchange", "[storage][rewrite]") {
    const SparseCheckpoint sparse;
    Rewritten run(sparse.path);
    DiskCalls::instance().record(fs::weakly_canonical(sparse.spare / "data.mdb"));
    run.step_until_exchanged();
    const auto calls = DiskCalls::instance().recorded();  // under this name, so before the exchange
    REQUIRE(calls.size() > 2);
    CHECK(calls[calls.size() - 2].kind == DiskCall::Kind::kSync);
    CHECK(calls.back().kind == DiskCall::Kind::kReplace);
}

TEST_CASE("until the exchange is durable, no batch counts and the former file stays whole", "[storage][rewrite]") {
    const SparseCheckpoint sparse;
    std::optional<Rewritten> run(sparse.path);
    const auto expected = run->model;
    run->step_until_exchanged();
    if (GENERATE(false, true)) run.emplace(sparse.path);  // as after a kill
    DiskCalls::instance().record(fs::canonical(sparse.path / "data.mdb"));
    while_failing({.sync = ENOSPC}, [&] {
        CHECK(run->settle() == Rewriter::Next::kInASecond);
        CHECK(run->set(11).error().code == ErrorKind::kNoSpace);
    });
    CHECK(DiskCalls::instance().recorded().empty());
    CHECK_FALSE(while_failing({.sync = EIO}, [&] { return run->rewriter->step(run->now); }));
    run.reset();
    REQUIRE(exchange_with_spare(sparse.path));  // a power cut undoes it
    CHECK((Rewritten(sparse.path).model == expected));
}

TEST_CASE("a call that fails at any step of a rewrite loses nothing, and the copy is removed", "[storage][rewrite]") {
    const auto failures = GENERATE(values<DiskCalls::Failures>({{.write = ENOSPC},
                                                                {.write = EIO},
                                                                {.sync = ENOSPC},
                                                                {.allocate = ENOSPC},
                                                                {.rename = ENOSPC},
                                                                {.make_directory = ENOSPC},
                                                                {.exchange = EINVAL}}));
    int failed = 0;
    for (int steps = 0;; ++steps) {
        CAPTURE(steps);
        const SparseCheckpoint sparse;
        Rewritten run(sparse.path);
        for (int n = 0; n < steps; ++n) run.step();
        while_failing(failures, [&] { return run.step(); });
        if (run.rewrites() != 0 || steps > 5) break;
        if (run.last_error().empty()) continue;  // this step makes no such call
        ++failed;
        CHECK(run.settle() == Rewriter::Next::kInASecond);
        CHECK_FALSE(fs::exists(sparse.spare));
        REQUIRE(run.set(11));
        run.now += 10s;
        CHECK(run.settle() == Rewriter::Next::kAfterBatch);
        CHECK(run.rewrites() == 1);
        CHECK(run.last_error() == "");
        run.check_restart();
    }
    CHECK(failed > 0);
}

TEST_CASE("a batch that finds no space ends a rewrite, which frees its copy", "[storage][rewrite]") {
    const SparseCheckpoint sparse;
    Rewritten run(sparse.path);
    for (int n = 0; n < 2; ++n) run.step();
    CHECK(while_failing({.sync = ENOSPC}, [&] { return run.set(11); }).error().code == ErrorKind::kNoSpace);
    run.now += 1h;
    run.settle();
    CHECK(run.rewrites() == 0);
    CHECK_FALSE(fs::exists(sparse.spare));
    REQUIRE(run.set(11));
    run.step_until_exchanged();
    run.check_restart();
}

TEST_CASE("a rewrite does not begin if it would fill the disk", "[storage][rewrite]") {
    const SparseCheckpoint sparse;
    auto options = kEagerRewrite;
    options.reserve_bytes = fs::space(sparse.path).capacity;
    Rewritten run(sparse.path, options);
    CHECK(run.step() == Rewriter::Next::kInASecond);
    CHECK_THAT(run.last_error(), ContainsSubstring("free bytes"));
    CHECK_FALSE(fs::exists(sparse.spare));
}

TEST_CASE("a start that is short of space removes the spare directory at once", "[storage][rewrite]") {
    const SparseCheckpoint sparse;
    Rewritten(sparse.path).step_until_exchanged();
    const bool short_of_space = GENERATE(false, true);
    const RewriteOptions options{.reserve_bytes = short_of_space ? fs::space(sparse.path).capacity : 0};
    Model model;
    CheckpointSummary summary;
    REQUIRE(open_threaded({.directory = sparse.path, .rewrite = options}, model.visitor(), summary));
    CHECK(fs::exists(sparse.spare) == !short_of_space);
}

TEST_CASE("a checkpoint behind a symbolic link is not rewritten", "[storage][rewrite]") {
    const SparseCheckpoint sparse;
    const auto link = sparse.path.parent_path() / "link";
    fs::create_directory_symlink(sparse.path, link);
    Rewritten run(link);
    run.settle();
    CHECK_THAT(run.last_error(), ContainsSubstring("symbolic link"));
    CHECK(fs::is_symlink(link));
}

TEST_CASE("corruption ends a rewrite for good, and the file stays as it is", "[storage][rewrite]") {
    const SparseCheckpoint sparse;
    Rewritten run(sparse.path);
    const auto content = [&] {
        std::string bytes(run.store->size_bytes(), '\0');
        std::ifstream(sparse.path / "data.mdb", std::ios::binary).read(bytes.data(), std::ssize(bytes));
        return bytes;
    };
    // With the right checksum it is an outdated record, which only the content sum shows.
    const bool checksum_is_right = GENERATE(false, true);
    std::string valid, wrong;
    seal(Database::kData, encode_key(9001), "9001" + std::string(900, 'd'), valid);
    seal(Database::kData, encode_key(9001), "9001" + std::string(900, 'e'), wrong);
    if (!checksum_is_right) wrong.back() = 'f';
    auto damaged = content();
    for (auto at = damaged.find(valid); at != std::string::npos; at = damaged.find(valid, at))
        damaged.replace(at, wrong.size(), wrong);
    std::fstream(sparse.path / "data.mdb", std::ios::binary | std::ios::in | std::ios::out) << damaged;

    CHECK(run.settle() == Rewriter::Next::kAfterBatch);
    CHECK_THAT(run.last_error(),
               ContainsSubstring(checksum_is_right ? "counts or checksum differ" : "fails its checksum"));
    run.now += 24h;
    CHECK(run.step() == Rewriter::Next::kAfterBatch);
    CHECK_FALSE(fs::exists(sparse.spare));
    CHECK((content() == damaged));
}

TEST_CASE("a snapshot outlives a rewrite, and the former file goes when it ends", "[storage][rewrite]") {
    const SparseCheckpoint sparse;
    Rewritten run(sparse.path);
    const auto expected = whole_stream_of(*run.store->open_snapshot(run.now).value());
    auto source = run.store->open_snapshot(run.now).value();
    run.settle();
    CHECK(run.rewrites() == 1);
    CHECK((whole_stream_of(*run.store->open_snapshot(run.now).value()) == expected));
    REQUIRE(run.set(11));
    CHECK((whole_stream_of(*source) == expected));
    source.reset();
    CHECK(run.settle() == Rewriter::Next::kAfterBatch);
    CHECK_FALSE(fs::exists(sparse.spare));
    run.check_restart();
}

TEST_CASE("a reader in another process outlives a rewrite", "[storage][rewrite]") {
    const SparseCheckpoint sparse;
    Rewritten run(sparse.path);
    int ends[2];
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
    const auto reader = ::fork();
    ::close(ends[reader == 0 ? 0 : 1]);
    if (reader == 0) ::_exit(count_nodes_when_told(sparse.path, ends[1]) == run.model.nodes.size() ? 0 : 1);
    char byte = 0;
    REQUIRE(::read(ends[0], &byte, 1) == 1);
    run.settle();
    CHECK(run.rewrites() == 1);
    CHECK(::write(ends[0], "g", 1) == 1);
    int status = -1;
    ::waitpid(reader, &status, 0);
    ::close(ends[0]);
    CHECK(status == 0);
    run.settle();
    CHECK_FALSE(fs::exists(sparse.spare));
}

TEST_CASE("a hard link to the former file keeps its content", "[storage][rewrite]") {
    const SparseCheckpoint sparse;
    const auto link = sparse.path.parent_path() / "link";
    fs::create_hard_link(sparse.path / "data.mdb", link);
    Rewritten run(sparse.path);
    run.settle();
    CHECK_FALSE(fs::exists(sparse.spare));
    CHECK(fs::file_size(link) == run.rewriter->stats().bytes_before);
}

TEST_CASE("the checkpoint's thread rewrites without a batch to wake it", "[storage][rewrite]") {
    const SparseCheckpoint sparse;
    Model model;
    CheckpointSummary summary;
    auto options = kEagerRewrite;
    options.delay = 1ms;
    FileWatch watch;
    auto checkpoint =
        open_threaded({.directory = sparse.path, .rewrite = options, .watch = &watch}, model.visitor(), summary)
            .value();
    checkpoint->start([](const auto&) {});
    while (checkpoint->stats().rewrites.count == 0 || fs::exists(sparse.spare)) std::this_thread::sleep_for(1ms);
    CHECK(checkpoint->size_bytes() == checkpoint->stats().rewrites.bytes_after);
    checkpoint->stop();
    CHECK(watch.check());
    fs::remove(sparse.path / "data.mdb");
    CHECK_FALSE(watch.check());
}

TEST_CASE("request_flush() and stop() write their batches beside a rewrite", "[storage][rewrite]") {
    const SparseCheckpoint sparse;
    auto run = std::make_unique<Rewritten>(sparse.path);
    const auto first = run->images_of({node(11, "n", "first")});
    auto last = run->images_of({node(21, "n", "last")});
    last.zxid = Zxid::of(0, first.zxid.counter() + 1);
    auto expected = run->model;
    run.reset();
    expected.apply(first);
    expected.apply(last);

    {
        Model model;
        CheckpointSummary summary;
        const CheckpointOptions options{
            .directory = sparse.path, .triggers = {.age = 1h, .quiet = 1h}, .rewrite = kEagerRewrite};
        std::promise<void> flush_due;
        const auto written = flush_due.get_future();
        const auto checkpoint = open_threaded(options, model.visitor(), summary).value();
        checkpoint->start([&](const auto& progress) {
            if (progress.zxid_durable == first.zxid) flush_due.set_value();
        });
        checkpoint->put(first);
        checkpoint->request_flush();
        written.wait();
        checkpoint->put(last);
        checkpoint->stop();
    }
    CHECK((Rewritten(sparse.path).model == expected));
}
