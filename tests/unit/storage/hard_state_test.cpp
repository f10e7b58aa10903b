#include "storage/hard_state.hpp"

#include "storage/format_file.hpp"
#include "storage/hard_state_writer.hpp"
#include "tests/catch.hpp"
#include "tests/unit/storage/forked.hpp"
#include "tests/unit/storage/memory_file_system.hpp"

#include <csignal>
#include <future>
#include <random>
#include <string>
#include <thread>

using namespace zabd;
using namespace zabd::storage;
using Catch::Matchers::ContainsSubstring;
using namespace std::chrono_literals;

namespace {

const std::filesystem::path kPath = "/zabd/hard-state";

StoredHardState state_of(Epoch epoch) {
    StoredHardState state;
    state.accepted_epoch = epoch + 1;
    state.current_epoch = epoch;
    state.has_history = epoch % 2 == 1;
    state.secret.fill(static_cast<unsigned char>(epoch + 7));
    state.generation = epoch / 3;
    state.provisional = epoch % 3 == 2;
    state.fuzzy_until = Zxid::of(epoch, 11);
    state.mixed_from = Zxid::of(epoch, 12);
    state.mixed_until = Zxid::of(epoch, 13);
    state.lineage = {HistoryId{epoch + 14}, HistoryId{15}, Zxid::of(epoch, 16), Zxid::of(epoch, 17)};
    state.timelines.assign(epoch % 3 * kTimelinesMax / 2,
                           {TimelineId{18}, Zxid::of(epoch, 19), Zxid::of(epoch, 20), true});
    return state;
}

std::unique_ptr<HardStateFile> open_file(MemoryFileSystem& files) {
    auto file = HardStateFile::open(files, kPath, state_of(0));
    REQUIRE(file);
    return std::move(*file);
}

}  // namespace

TEST_CASE("a slot comes back as it was, and not with a bit changed", "[storage][hard_state]") {
    const HardStateSlot slot{.write = 9, .state = state_of(5)};
    const auto bytes = encode_slot(slot);
    REQUIRE(bytes.size() == kHardStateSlotBytes);
    const auto back = decode_slot(bytes);
    REQUIRE(back);
    CHECK(back->write == slot.write);
    CHECK(back->state == slot.state);
    for (std::size_t at = 0; at < 144 + 26 * kTimelinesMax; ++at) {
        auto changed = bytes;
        changed[at] ^= 1;
        CAPTURE(at);
        CHECK_FALSE(decode_slot(changed));
        if (at < 136 || at >= 140) CHECK_FALSE(decode_slot(bytes.substr(0, at)));
    }
    CHECK_FALSE(decode_slot(std::string(kHardStateSlotBytes, '\0')));
}

TEST_CASE("provenance and former timeout are stored where earlier releases do not read", "[storage][hard_state]") {
    HardStateSlot slot{.write = 9, .state = state_of(5)};
    for (int id = 1; id <= static_cast<int>(kMemberSupportMax); ++id)
        slot.state.member_support[static_cast<ServerId>(id)] = Support::kKeeper;
    const auto before = encode_slot(slot);
    slot.state.provenance = GENERATE(Provenance::kCopy, Provenance::kCopyPromised);
    slot.state.former_timeout = GENERATE(0s, kFormerTimeoutMax);
    auto bytes = encode_slot(slot);
    CHECK(bytes.starts_with(before.substr(0, 4080)));
    CHECK(decode_slot(bytes).value().state == slot.state);
    bytes[4080] &= 0x3f;
    CHECK_FALSE(decode_slot(bytes));
}

TEST_CASE("a fence is stored where earlier releases do not read", "[storage][hard_state]") {
    HardStateSlot slot{.write = 9, .state = state_of(5)};
    const auto before = encode_slot(slot).substr(0, 144 + 26 * kTimelinesMax);
    slot.state.fenced = true;
    CHECK(encode_slot(slot).starts_with(before));
    CHECK(decode_slot(encode_slot(slot)).value().state == slot.state);
}

TEST_CASE("the members' operations are stored after the timelines, and are forgotten if corrupt",
          "[storage][hard_state]") {
    HardStateSlot slot{.write = 9, .state = state_of(5)};
    slot.state.timelines.resize(kTimelinesMax);
    const auto without = slot.state;
    const auto before = encode_slot(slot).substr(0, 144 + 26 * kTimelinesMax);
    for (std::uint32_t n = 0; n < kMemberSupportMax; ++n)
        slot.state.member_support[ServerId{1000 + n}] = static_cast<Support>(n % 3);
    const auto bytes = encode_slot(slot);
    CHECK(bytes.starts_with(before));
    CHECK(decode_slot(bytes).value().state == slot.state);
    for (std::size_t at = 0; at < 8 + 5 * kMemberSupportMax; ++at) {
        auto changed = bytes;
        changed[before.size() + at] ^= 1;
        CHECK(decode_slot(changed).value().state == without);
    }
}

TEST_CASE("the format shows that there are tenants, and is as before once they are gone", "[storage][hard_state]") {
    const auto format = Layout::format_beside(kPath);
    const std::string plain = "version 2\nholds state+log\nidentity 0000000000000007\n";
    MemoryFileSystem files;
    std::mt19937 random(1);
    (void)open_file(files);
    REQUIRE(replace_file(files, format, plain));
    for (Epoch round = 0; round < 4; ++round) {
        auto state = state_of(round / 2 * round);  // first alone, then with other changes
        state.has_tenants = round % 2 == 0;
        REQUIRE(open_file(files)->save(state));
        files.crash(random);
        CHECK(open_file(files)->current() == state);
        CHECK((read_file(files, format).value() == plain) == !state.has_tenants);
    }
}

TEST_CASE("what was saved last is there after a power cut", "[storage][hard_state]") {
    MemoryFileSystem files;
    std::mt19937 random(1);
    for (Epoch epoch = 0; epoch < 9; ++epoch) {
        const auto file = open_file(files);
        CHECK(file->current() == state_of(epoch));
        REQUIRE(file->save(state_of(epoch + 1)));
        CHECK(file->current() == state_of(epoch + 1));
        files.crash(random);
    }
}

TEST_CASE("Z-16: a power cut at any call of the disk leaves the old state or the new one", "[storage][hard_state]") {
    for (std::uint64_t fails_at = 1; fails_at < 20; ++fails_at) {
        for (std::uint32_t seed = 0; seed < 8; ++seed) {
            CAPTURE(fails_at, seed);
            MemoryFileSystem files;
            files.fails_at = fails_at;
            Epoch saved = 0;
            bool made = false;
            if (const auto file = HardStateFile::open(files, kPath, state_of(0))) {
                made = true;
                while (saved < 6 && (*file)->save(state_of(saved + 1))) ++saved;
            }
            std::mt19937 random(seed);
            files.crash(random);
            const auto file = open_file(files);
            const auto there = file->current().current_epoch;
            CHECK(file->current() == state_of(there));
            CHECK((there == saved || (made && there == saved + 1)));
            REQUIRE(file->save(state_of(7)));
            files.crash(random);
            CHECK(open_file(files)->current() == state_of(7));
        }
    }
}

TEST_CASE("Z-16: corruption to one slot loses nothing, and to both is an error", "[storage][hard_state]") {
    const auto damaged = GENERATE(std::uint64_t{0}, kHardStateSlotBytes);
    const auto at = GENERATE(30, 110);
    MemoryFileSystem files;
    {
        const auto file = open_file(files);
        REQUIRE(file->save(state_of(1)));
        REQUIRE(file->save(state_of(2)));
    }
    const auto flip = [&](std::uint64_t slot) {
        auto content = files.content(kPath);
        content.at(slot + at) ^= 1;
        files.put(kPath, content);
    };
    flip(damaged);
    CHECK(open_file(files)->current() == state_of(2));
    REQUIRE(open_file(files)->ensure_copy());
    flip(kHardStateSlotBytes - damaged);
    CHECK(open_file(files)->current() == state_of(2));
    flip(damaged);
    const auto opened = HardStateFile::open(files, kPath, state_of(0));
    REQUIRE_FALSE(opened);
    CHECK(opened.error().code == ErrorKind::kCorrupt);
    CHECK_THAT(opened.error().where, ContainsSubstring(kPath.string()));
}

TEST_CASE("Z-16: an invalid slot of 0.2.0 may have been the newer one, so the other is not trusted",
          "[storage][hard_state]") {
    auto older = state_of(1), newer = state_of(2);
    older.lineage = newer.lineage = {};
    older.timelines = newer.timelines = {};
    auto content = encode_slot({.write = 4, .state = newer, .copied = false}) +
                   encode_slot({.write = 3, .state = older, .copied = false});
    MemoryFileSystem files;
    files.put(kPath, content);
    CHECK(open_file(files)->current() == newer);
    content[30] ^= 1;
    files.put(kPath, content);
    CHECK(HardStateFile::open(files, kPath, std::nullopt).error().code == ErrorKind::kCorrupt);
}

TEST_CASE("Z-15: a hard state that should be there is not made anew", "[storage][hard_state]") {
    MemoryFileSystem files;
    const auto opened = HardStateFile::open(files, kPath, std::nullopt);
    REQUIRE_FALSE(opened);
    CHECK(opened.error().code == ErrorKind::kCorrupt);
    CHECK(files.paths().empty());
}

TEST_CASE("S-15: a hard state that cannot be read is an error, and nothing is changed", "[storage][hard_state]") {
    MemoryFileSystem files;
    open_file(files);
    const auto calls = files.calls;
    files.reads_fail = true;
    const auto opened = HardStateFile::open(files, kPath, state_of(0));
    REQUIRE_FALSE(opened);
    CHECK(opened.error().code == ErrorKind::kIo);
    CHECK(files.calls == calls);
}

TEST_CASE("epochs and the generation never decrease", "[storage][hard_state]") {
    const auto ending = run_forked([] {
        MemoryFileSystem files;
        const auto file = open_file(files);
        auto state = state_of(4);
        REQUIRE(file->save(state));
        state.accepted_epoch = 4;
        (void)file->save(state);
    });
    CHECK(ending.signal == SIGABRT);
}

TEST_CASE("changes of several owners are saved in order, each on top of the others", "[storage][hard_state]") {
    MemoryFileSystem files;
    {
        HardStateWriter writer(open_file(files));
        std::promise<void> last;
        for (Epoch epoch = 1; epoch <= 100; ++epoch) {
            writer.update([epoch](StoredHardState& state) { state.accepted_epoch = epoch; }, [] {});
            writer.update(
                [epoch](StoredHardState& state) {
                    CHECK(state.accepted_epoch == epoch);
                    ++state.generation;
                },
                [&last, epoch] {
                    if (epoch == 100) last.set_value();
                });
        }
        last.get_future().wait();
    }
    const auto state = open_file(files)->current();
    CHECK(state.accepted_epoch == 100);
    CHECK(state.generation == 100);
}

TEST_CASE("S-14: a hard state that finds no space waits for it, and is saved in a new file", "[storage][hard_state]") {
    MemoryFileSystem files;
    {
        HardStateWriter writer(open_file(files));
        files.takes_no_write = true;
        std::promise<void> saved;
        writer.update([](StoredHardState& state) { state.generation = 7; }, [&] { saved.set_value(); });
        auto done = saved.get_future();
        while (!writer.disk_full_error()) std::this_thread::yield();
        CHECK(done.wait_for(100ms) == std::future_status::timeout);
        CHECK(open_file(files)->current().generation == 0);
        files.takes_no_write = false;
        done.wait();
        CHECK_FALSE(writer.disk_full_error());
        std::mt19937 random(1);
        files.crash(random);
        CHECK(open_file(files)->current().generation == 7);
        files.takes_no_write = true;
        writer.update([](StoredHardState& state) { state.generation = 8; }, [] { FAIL("there was no space"); });
    }
    CHECK(open_file(files)->current().generation == 7);
}

TEST_CASE("S-01: a hard state that is not saved stops the server", "[storage][hard_state]") {
    const auto ending = run_forked([] {
        MemoryFileSystem files;
        HardStateWriter writer(open_file(files));
        files.fails_at = files.calls + 1;
        std::promise<void> saved;
        writer.update([](StoredHardState& state) { ++state.generation; }, [&] { saved.set_value(); });
        saved.get_future().wait();
    });
    CHECK(ending.signal == SIGABRT);
    CHECK_THAT(ending.said, ContainsSubstring("hard state: the disk failed") && ContainsSubstring("this server stops"));
}
