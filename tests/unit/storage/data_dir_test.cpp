#include "storage/data_dir.hpp"

#include "storage/disk/file.hpp"
#include "storage/generations.hpp"
#include "storage/hard_state.hpp"
#include "tests/catch.hpp"
#include "tests/unit/storage/forked.hpp"
#include "tests/unit/storage/temporary_directory.hpp"

#include <sys/stat.h>

#include <fstream>
#include <string>

using namespace zabd;
using namespace zabd::storage;
using Catch::Matchers::ContainsSubstring;
namespace fs = std::filesystem;

namespace {

void put_file(const fs::path& path, const std::string& content) {
    fs::create_directories(path.parent_path());
    std::ofstream(path) << content;
}

StoredHardState hard_state_of(const fs::path& root) {
    const auto file = HardStateFile::open(real_file_system(), root / "zabd" / "hard-state", std::nullopt);
    REQUIRE(file);
    return (*file)->current();
}

Result<std::unique_ptr<DataDir>> open_data(const fs::path& root, const fs::path& log_root) {
    return DataDir::open(Layout(root, log_root));
}

Generations generations_of(const DataDir& data) { return {real_file_system(), data.layout(), data.identity()}; }

}  // namespace

TEST_CASE("a data directory is made once and is the same ever after", "[storage][data_dir]") {
    const TemporaryDirectory directory;
    const auto root = directory.path() / "a" / "b";
    std::uint64_t identity = 0;
    {
        const auto made = open_data(root, root);
        REQUIRE(made);
        identity = (*made)->identity();
        CHECK((*made)->layout().log(0) == root / "zabd" / "log");
        CHECK((*made)->layout().checkpoint(0) == root / "zabd" / "checkpoint");
        CHECK(fs::is_directory((*made)->layout().log(0)));
        CHECK(fs::is_directory((*made)->layout().checkpoint(0)));
    }
    const auto begun = hard_state_of(root);
    CHECK(begun.secret != std::array<unsigned char, 32>{});
    CHECK_FALSE(begun.has_history);
    CHECK(identity != 0);
    const auto again = open_data(root, root);
    REQUIRE(again);
    CHECK(hard_state_of(root) == begun);
    CHECK((*again)->identity() == identity);
    CHECK(generations_of(**again).log_options(1).identity != identity);
}

TEST_CASE("two data directories have nothing in common", "[storage][data_dir]") {
    const TemporaryDirectory a;
    const TemporaryDirectory b;
    const auto first = open_data(a.path(), a.path());
    const auto second = open_data(b.path(), b.path());
    CHECK(hard_state_of(a.path()).secret != hard_state_of(b.path()).secret);
    CHECK((*first)->identity() != (*second)->identity());
}

TEST_CASE("the secret is for the owner alone", "[storage][data_dir]") {
    const TemporaryDirectory directory;
    REQUIRE(open_data(directory.path(), directory.path()));
    struct stat status{};
    REQUIRE(::stat((directory.path() / "zabd" / "hard-state").c_str(), &status) == 0);
    CHECK((status.st_mode & 0777) == 0600);
}

TEST_CASE("S-27: a second process is refused, and told who holds the directory", "[storage][data_dir]") {
    const TemporaryDirectory directory;
    {
        const auto held = open_data(directory.path(), directory.path());
        REQUIRE(held);
        const auto second = open_data(directory.path(), directory.path());
        REQUIRE_FALSE(second);
        CHECK(second.error().code == ErrorKind::kInUse);
        CHECK_THAT(second.error().where, ContainsSubstring("in use by process " + std::to_string(::getpid())));
        const auto ending = run_forked([&] {
            const auto other = open_data(directory.path(), directory.path());
            ::_exit(!other && other.error().code == ErrorKind::kInUse ? 5 : 6);
        });
        CHECK(ending.exit_code == 5);
    }
    CHECK(open_data(directory.path(), directory.path()));
}

TEST_CASE("a directory with ZooKeeper's own files is refused and left as it is", "[storage][data_dir]") {
    const TemporaryDirectory directory;
    const TemporaryDirectory other;
    put_file(directory.path() / "version-2" / "snapshot.0", "ZKSN");
    const bool as_log = GENERATE(false, true);
    CAPTURE(as_log);
    const auto opened =
        as_log ? open_data(other.path(), directory.path()) : open_data(directory.path(), directory.path());
    REQUIRE_FALSE(opened);
    CHECK(opened.error().code == ErrorKind::kUnsupported);
    CHECK_THAT(opened.error().where, ContainsSubstring(directory.path().string()) &&
                                         ContainsSubstring("Apache ZooKeeper") &&
                                         ContainsSubstring("choose another dataDir"));
    CHECK_FALSE(fs::exists(directory.path() / "zabd"));
    CHECK_FALSE(fs::exists(other.path() / "zabd"));
}

TEST_CASE("a format that is not ours is refused", "[storage][data_dir]") {
    struct Case {
        const char* name;
        std::string format;
        ErrorKind code;
        const char* says;
    };
    const auto c = GENERATE(values<Case>({
        {"later", "version 3\nanything\n", ErrorKind::kUnsupported, "version '3', but this zabd reads 2"},
        {"later, with the release to use", "version 3 (zabd 1.4 or later)\nanything\n", ErrorKind::kUnsupported,
         "version '3 (zabd 1.4 or later)', but this zabd reads 2"},
        {"empty", "", ErrorKind::kCorrupt, "is corrupt"},
        {"cut short", "version 2\nholds state+log\niden", ErrorKind::kCorrupt, "is corrupt"},
        {"no number", "version 2\nholds state+log\nidentity xyz\n", ErrorKind::kCorrupt, "is corrupt"},
    }));
    CAPTURE(c.name);
    const TemporaryDirectory directory;
    put_file(directory.path() / "zabd" / "format", c.format);
    const auto opened = open_data(directory.path(), directory.path());
    REQUIRE_FALSE(opened);
    CHECK(opened.error().code == c.code);
    CHECK_THAT(opened.error().where,
               ContainsSubstring((directory.path() / "zabd" / "format").string()) && ContainsSubstring(c.says));
}

TEST_CASE("S-12: directories that do not belong together are told", "[storage][data_dir]") {
    const TemporaryDirectory top;
    const auto state = top.path() / "state";
    const auto log = top.path() / "log";
    {
        const auto made = open_data(state, log);
        REQUIRE(made);
        CHECK((*made)->layout().log(0) == log / "zabd" / "log");
        CHECK_FALSE(fs::exists(state / "zabd" / "log"));
    }
    REQUIRE(open_data(state, log));

    SECTION("swapped") { CHECK_THAT(open_data(log, state).error().where, ContainsSubstring("swapped?")); }
    SECTION("the log's disk is not mounted") {
        fs::remove_all(log);
        const auto opened = open_data(state, log);
        CHECK(opened.error().code == ErrorKind::kCorrupt);
        CHECK_THAT(opened.error().where, ContainsSubstring("Is its disk mounted?"));
        CHECK_FALSE(fs::exists(log));
    }
    SECTION("dataLogDir was dropped from the configuration") {
        CHECK_THAT(open_data(state, state).error().where, ContainsSubstring("its log is in another directory"));
    }
    SECTION("dataLogDir was added to the configuration") {
        REQUIRE(open_data(top.path() / "one", top.path() / "one"));
        CHECK_THAT(open_data(top.path() / "one", top.path() / "new").error().where,
                   ContainsSubstring("holds its log itself"));
    }
    SECTION("the log of another server") {
        REQUIRE(open_data(top.path() / "state2", top.path() / "log2"));
        CHECK_THAT(open_data(state, top.path() / "log2").error().where, ContainsSubstring("belongs to another server"));
    }
    SECTION("a fresh data directory beside a log that is in use") {
        put_file(log / "zabd" / "log" / "0000000000000001.log", "");
        CHECK_THAT(open_data(top.path() / "fresh", log).error().where, ContainsSubstring("log of another directory"));
    }
    SECTION("a crash left the log directory's format alone") {
        fs::remove_all(state);
        if (GENERATE(false, true)) fs::remove_all(log / "zabd" / "log");
        CHECK(open_data(state, log));
        CHECK(open_data(state, log));
    }
}

TEST_CASE("directories of generations come and go, and nothing else", "[storage][data_dir]") {
    const TemporaryDirectory top;
    const bool apart = GENERATE(false, true);
    CAPTURE(apart);
    const auto state = top.path() / "state";
    const auto log = apart ? top.path() / "log" : state;
    const auto directory = open_data(state, log);
    REQUIRE(directory);
    CheckpointSummary nothing;
    REQUIRE(generations_of(**directory).open_checkpoint(12, {}, nothing));
    CHECK(fs::is_directory(log / "zabd" / "log.12"));
    CHECK(fs::is_directory(state / "zabd" / "checkpoint.12"));
    put_file(state / "zabd" / "log.old" / "kept", "");
    put_file(state / "zabd" / "checkpoint.012" / "kept", "");
    put_file(state / "zabd" / "quarantine-1" / "kept", "");
    put_file(log / "zabd" / "log" / "0000000000000001.log", "");
    for (const auto* spare : {"checkpoint.tmp", "checkpoint.11.tmp", "checkpoint.12.tmp"})
        put_file(state / "zabd" / spare / "data.mdb", "");

    REQUIRE(generations_of(**directory).remove_others(12));
    CHECK_FALSE(fs::exists(state / "zabd" / "checkpoint.tmp"));
    CHECK_FALSE(fs::exists(state / "zabd" / "checkpoint.11.tmp"));
    CHECK(fs::exists(state / "zabd" / "checkpoint.12.tmp"));  // the checkpoint's thread removes it, in slices
    CHECK_FALSE(fs::exists(log / "zabd" / "log"));
    CHECK_FALSE(fs::exists(state / "zabd" / "checkpoint"));
    CHECK(fs::is_directory(log / "zabd" / "log.12"));
    CHECK(fs::is_directory(state / "zabd" / "checkpoint.12"));
    CHECK(fs::exists(state / "zabd" / "log.old" / "kept"));
    CHECK(fs::exists(state / "zabd" / "checkpoint.012" / "kept"));
    CHECK(fs::exists(state / "zabd" / "quarantine-1" / "kept"));

    const auto aside = generations_of(**directory).quarantine(12);
    REQUIRE(aside);
    CHECK(*aside == state / "zabd" / "quarantine-2");
    CHECK(fs::is_directory(log / "zabd" / "quarantine-2" / "log.12"));
    CHECK(fs::is_directory(state / "zabd" / "quarantine-2" / "checkpoint.12"));
    CHECK_FALSE(fs::exists(log / "zabd" / "log.12"));
}

TEST_CASE("a quarantine that was interrupted between two files is completed", "[storage][data_dir]") {
    const TemporaryDirectory root;
    const auto directory = open_data(root.path(), root.path());
    REQUIRE(directory);
    const auto own = root.path() / "zabd";
    for (const auto* file : {"quarantine-1/log/first", "log/second", "checkpoint/head"}) put_file(own / file, "");
    SECTION("in the same directory") {
        CHECK(generations_of(**directory).quarantine(0).value() == own / "quarantine-1");
        for (const auto* file : {"log/first", "log/second", "checkpoint/head"})
            CHECK(fs::exists(own / "quarantine-1" / file));
    }
    SECTION("but not over an earlier one") {
        put_file(own / "log/first", "");
        CHECK(generations_of(**directory).quarantine(0).value() == own / "quarantine-2");
    }
    CHECK_FALSE(fs::exists(own / "log"));
}

TEST_CASE("a directory that cannot be made is an error with its name", "[storage][data_dir]") {
    const TemporaryDirectory directory;
    put_file(directory.path() / "file", "");
    const auto root = directory.path() / "file" / "below";
    const auto opened = open_data(root, root);
    REQUIRE_FALSE(opened);
    CHECK_THAT(opened.error().where, ContainsSubstring("file"));
}
