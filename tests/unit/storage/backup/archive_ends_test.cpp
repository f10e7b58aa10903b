#include "storage/backup/archive_ends.hpp"

#include "tests/catch.hpp"

#include <vector>

namespace zabd::backup {
namespace {

/// Each epoch is a history of its own.
struct CountedArchive {
    void add(Epoch epoch, Counter files) {
        for (Counter n = 1; n <= files; ++n) names.push_back({Zxid::of(epoch, n), ++time_ms, 1, Kind::kLog});
        std::ranges::sort(names);
    }
    Result<zab::ArchiveRead> read(Zxid last) {
        const auto header_of = [this](const Name& name) -> Result<Header> {
            ++headers_read;
            if (error) return failure(*error, "");
            if (is_cold(name)) return failure(ErrorKind::kIo, "");
            return Header{.lineage = {HistoryId{name.zxid.epoch()}}};
        };
        return read_ends(names, header_of, {HistoryId{last.epoch()}, last}, is_cold);
    }

    std::vector<Name> names;
    std::int64_t time_ms = 0;
    std::optional<ErrorKind> error;
    std::function<bool(const Name&)> is_cold = [](const Name&) { return false; };
    int headers_read = 0;
};

TEST_CASE("a server that is up to date reads one header of its archive", "[backup][ends]") {
    CountedArchive archive;
    archive.add(1, 1000);
    const auto read = archive.read(Zxid::of(1, 1005)).value();
    CHECK(archive.headers_read == 1);
    CHECK(read.highest == Zxid::of(1, 1000));
    CHECK(read.histories.at(0).ends.at(0).last == Zxid::of(1, 1000));
    CHECK(read.histories.at(0).last_written == WallTime{1000});
}

TEST_CASE("many earlier drills hide neither our own end nor a successor", "[backup][ends]") {
    CountedArchive archive;
    for (Epoch drill = 100; drill < 200; ++drill) archive.add(drill, 2);
    archive.add(1, 20);
    archive.add(300, 5);
    const auto read = archive.read(Zxid::of(1, 10)).value();
    CHECK(archive.headers_read < 10);
    CHECK(read.histories.front().ends.at(0).last == Zxid::of(1, 20));
    CHECK(read.histories.back().lineage.id == HistoryId{300});
    CHECK(read.histories.back().first_written == WallTime{221});
}

TEST_CASE("a header that cannot be read now is an error, and a corrupt one is skipped", "[backup][ends]") {
    CountedArchive archive;
    archive.add(1, 2);
    archive.error = ErrorKind::kIo;
    CHECK_FALSE(archive.read(Zxid::of(1, 1)));
    archive.error = ErrorKind::kCorrupt;
    CHECK(archive.read(Zxid::of(1, 1)).value().histories.empty());
}

TEST_CASE("cold files hold up a start only if they may show that its data are not current", "[backup][ends]") {
    CountedArchive archive;
    archive.add(100, 5);
    archive.time_ms += 86'400'000;
    archive.add(1, 10);
    archive.is_cold = [](const Name& name) { return name.zxid.epoch() == 100 || name.zxid == Zxid::of(1, 10); };
    CHECK(archive.read(Zxid::of(1, 5)).value().histories.at(0).ends.at(0).last == Zxid::of(1, 10));
    archive.is_cold = [](const Name&) { return true; };
    CHECK(archive.read(Zxid::of(1, 10)).value().histories.at(0).lineage.id == HistoryId{1});
    CHECK_FALSE(archive.read(Zxid::of(1, 5)));
}

}  // namespace
}  // namespace zabd::backup
