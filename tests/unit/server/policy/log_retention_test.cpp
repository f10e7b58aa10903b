#include "server/policy/log_retention.hpp"

#include "tests/catch.hpp"

#include <cstdint>

using namespace zabd;
using namespace zabd::server;

TEST_CASE("past its limit, the log is first dropped for the slowest backup alone", "[server][policy]") {
    struct Case {
        const char* name;
        std::uint64_t log_mebibytes;
        std::uint32_t discarded;
    };
    const auto c = GENERATE(values<Case>({
        {"below the limit", 99, 1},
        {"at the limit", 100, 2},
        {"less than a quarter above", 124, 2},
        {"a quarter above", 125, 9},
    }));
    CAPTURE(c.name);
    const LogRetention::Readers readers{.backups = {Zxid::of(1, 1), Zxid::of(1, 2), Zxid::of(1, 3)},
                                        .log_bytes = c.log_mebibytes << 20,
                                        .log_mebibytes_max = 100};
    CHECK(LogRetention().advance(Zxid::of(1, 9), readers, false) == Zxid::of(1, c.discarded));
}

TEST_CASE("file copies keep the log unless the disk is full, and cost the archive nothing", "[server][policy]") {
    LogRetention::Readers readers{.backups = {Zxid::of(1, 5)},
                                  .log_bytes = 300 << 20,
                                  .log_mebibytes_max = 100,
                                  .file_copies = Zxid::of(1, 2),
                                  .file_copies_bytes = 250 << 20};
    CHECK(LogRetention().advance(Zxid::of(1, 9), readers, false) == Zxid::of(1, 2));
    CHECK(LogRetention().advance(Zxid::of(1, 9), readers, true) == Zxid::of(1, 9));
    readers.file_copies = Zxid::of(1, 8);
    CHECK(LogRetention().advance(Zxid::of(1, 9), readers, false) == Zxid::of(1, 5));
}
