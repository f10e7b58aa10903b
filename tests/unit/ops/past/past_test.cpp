#include "ops/past/past.hpp"

#include "ops/past/change_list.hpp"
#include "ops/past/changelog.hpp"
#include "storage/backup/catalog.hpp"
#include "storage/backup/format.hpp"
#include "storage/backup/history_chain.hpp"
#include "storage/backup/store/directory_store.hpp"
#include "tests/catch.hpp"
#include "tests/unit/storage/memory_file_system.hpp"
#include "wire/jute.hpp"
#include "wire/snapshot_stream.hpp"
#include "wire/txns.hpp"

#include <string>
#include <vector>

namespace zabd::ops::past {
namespace {

/// A base of a server whose checkpoint has only the root: the nodes are all in transactions. Then logs with one more each.
void put_history(storage::MemoryFileSystem& files, const std::vector<std::string>& paths,
                 const std::vector<std::string>& later = {"/later"}) {
    const auto create = [](const std::string& path, Counter counter) {
        const wire::TxnHeader header{.zxid = Zxid::of(1, counter), .type = wire::OpCode::kCreate};
        const wire::CreateTxn txn{path, "data", {{wire::kAllPermissions, {"world", "anyone"}}}, false, 1};
        std::string bytes;
        wire::Encoder(bytes).put_counted(wire::encoded(header) + wire::encoded(txn));
        return bytes;
    };
    const auto put = [&](const backup::Header& header, const std::string& state, const std::string& transactions) {
        backup::FrameEncoder encoder;
        auto bytes = encoder.begin(header);
        if (!state.empty()) bytes += encoder.frame(backup::Frame::kState, state);
        bytes += encoder.frame(backup::Frame::kTransactions, transactions);
        bytes += encoder.frame(backup::Frame::kEnd, {});
        files.put("/no-archive/" + backup::Name::of(header).text(), bytes);
    };
    std::string state;
    wire::SnapshotEncoder snapshot(state);
    snapshot.begin_sessions(0);
    snapshot.begin_acls(0);
    snapshot.add(wire::SnapshotNode{.path = "/", .acl = wire::kOpenAclInStream});
    snapshot.end();
    std::string transactions;
    Counter counter = 0;
    for (const auto& path : paths) transactions += create(path, ++counter);
    const backup::Point base{.zxid = Zxid::of(1, counter)};
    put({.kind = backup::Kind::kBase, .to = base}, state, transactions);
    for (const auto& path : later) {
        const backup::Point from{.zxid = Zxid::of(1, counter)}, to{.zxid = Zxid::of(1, ++counter)};
        put({.kind = backup::Kind::kLog, .from = from, .to = to}, "", create(path, counter));
    }
}

}  // namespace

TEST_CASE("only the subtree that is asked for counts towards the limit, also in a base of transactions",
          "[ops][past]") {
    std::vector<std::string> paths{"/app", "/app/leaf", "/app/big"};
    for (int n = 0; n < 200; ++n) paths.push_back("/app/big/" + std::to_string(n));
    storage::MemoryFileSystem files;
    put_history(files, paths);
    backup::DirectoryStore store(files, "/no-archive");
    const auto catalog = backup::Catalog::open(store);
    REQUIRE(catalog);
    const backup::HistoryChain line(*catalog, catalog->histories().front());
    const auto look_at = [&](const std::string& path) {
        return read_past_subtree({.path = path, .target = {.zxid = Zxid::of(1, 203)}, .bytes_max = 20'000}, &line,
                                 nullptr);
    };

    const auto leaf = look_at("/app/leaf");
    REQUIRE(leaf);
    REQUIRE(leaf->nodes.size() == 1);
    CHECK(leaf->nodes.front().data == "data");
    const auto big = look_at("/app/big");
    REQUIRE_FALSE(big);
    CHECK(big.error().where.contains("too large"));
}

TEST_CASE("a changelog reads only the end of a long archive, unless it is told where to begin", "[ops][past]") {
    storage::MemoryFileSystem files;
    put_history(files, {"/app"}, {"/app/2", "/app/3", "/app/4", "/app/5", "/app/6"});
    backup::DirectoryStore store(files, "/no-archive");
    const auto catalog = backup::Catalog::open(store);
    REQUIRE(catalog);
    const backup::HistoryChain line(*catalog, catalog->histories().front());
    const auto read = [&](const ChangelogQuery& query) {
        const auto log = read_changelog(query, &line, nullptr);
        REQUIRE(log);
        std::string names;
        for (const auto& change : log->changes) names += change.path.back();
        return std::pair(names, log->limited_by);
    };
    using enum Changelog::Limit;
    using Found = std::pair<std::string, Changelog::Limit>;
    constexpr std::int64_t kTwoFiles = 2000;
    CHECK(read({.path = "/app"}) == Found("23456", kArchive));
    CHECK(read({.path = "/app", .transactions_max = kTwoFiles}) == Found("56", kBudget));
    CHECK(read({.path = "/app", .until = {Zxid::of(1, 4)}, .transactions_max = kTwoFiles}) == Found("4", kBudget));
    CHECK(read({.path = "/app", .since = {Zxid::of(1, 2)}, .transactions_max = kTwoFiles}) == Found("3456", kSince));
}

TEST_CASE("a delete absorbs the deletes below it that belong to it", "[ops][past]") {
    struct Step {
        const char* path;
        std::int64_t time_ms = 0;
        const char* checked = "";
        int session = 1;
    };
    using Sizes = std::vector<std::size_t>;
    const auto sizes = [](const std::vector<Step>& steps) {
        ChangeList list(PastQuery{.path = "/", .grouped = true});
        Counter counter = 0;
        for (const auto& step : steps)
            list.add({Zxid::of(1, ++counter), step.time_ms, SessionId{step.session}, "delete", step.path}, step.checked,
                     0);
        Sizes found;
        for (const auto& change : list.last()) found.push_back(change.nodes);
        return found;
    };
    CHECK(sizes({{"/a/x/1"}, {"/a/y/1"}, {"/a/x"}, {"/a/y"}, {"/a"}}) == Sizes{5});
    CHECK(sizes({{"/a/x"}, {"/a/y/1", 4000}, {"/a/y", 8000}, {"/a", 12'000}}) == Sizes{4});
    CHECK(sizes({{"/a/x"}, {"/a/y", 0, "", 2}, {"/a"}}) == Sizes{1, 2});
    CHECK(sizes({{"/ab"}, {"/a"}, {"/a"}}) == Sizes{1, 1, 1});
    CHECK(sizes({{"/a/x"}, {"/a", 6000}}) == Sizes{1, 1});
    CHECK(sizes({{"/a/x", 0, "/a"}, {"/b"}, {"/a", 60'000, "/a"}}) == Sizes{1, 2});
}

}  // namespace zabd::ops::past
