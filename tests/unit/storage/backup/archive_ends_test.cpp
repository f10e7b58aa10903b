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
            return Header{.lineage = {HistoryId{name.zxid.epoch()}}};
        };
        return read_ends(names, header_of, {HistoryId{last.epoch()}, last});
    }

    std::vector<Name> names;
    std::int64_t time_ms = 0;
    std::optional<ErrorKind> error;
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

}  // namespace
}  // namespace zabd::backup
