#include "storage/disk/crc32c.hpp"

#include <array>
#include <bit>
#include <cstring>

#if defined(__aarch64__)
#include <arm_acle.h>
#include <sys/auxv.h>
#endif

namespace zabd::storage {

namespace {

static_assert(std::endian::native == std::endian::little, "words are loaded in memory order");

using Tables = std::array<std::array<std::uint32_t, 256>, 8>;

/// tables[0] advances the checksum by one byte, tables[n] by a byte that n more bytes follow.
constexpr Tables make_tables() {
    Tables tables{};
    for (std::uint32_t byte = 0; byte < 256; ++byte) {
        std::uint32_t crc = byte;
        for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) != 0 ? 0x82f63b78u : 0u);
        tables[0][byte] = crc;
    }
    for (std::size_t n = 1; n < tables.size(); ++n) {
        for (std::size_t byte = 0; byte < 256; ++byte) {
            const auto crc = tables[n - 1][byte];
            tables[n][byte] = (crc >> 8) ^ tables[0][crc & 0xff];
        }
    }
    return tables;
}

constexpr Tables kTables = make_tables();

template <class Word>
Word load(const char* from) {
    Word word;
    std::memcpy(&word, from, sizeof word);
    return word;
}

// Each CPU's instructions that advance a checksum by eight, four and one bytes.
#if defined(__x86_64__)
#define ZABD_CRC_TARGET __attribute__((target("sse4.2")))
ZABD_CRC_TARGET std::uint64_t add_8(std::uint64_t crc, std::uint64_t word) { return __builtin_ia32_crc32di(crc, word); }
ZABD_CRC_TARGET std::uint32_t add_4(std::uint32_t crc, std::uint32_t word) { return __builtin_ia32_crc32si(crc, word); }
ZABD_CRC_TARGET std::uint32_t add_1(std::uint32_t crc, std::uint8_t byte) { return __builtin_ia32_crc32qi(crc, byte); }
const bool kHasInstructions = __builtin_cpu_supports("sse4.2") != 0;
#elif defined(__aarch64__)
#define ZABD_CRC_TARGET __attribute__((target("+crc")))
ZABD_CRC_TARGET std::uint64_t add_8(std::uint64_t crc, std::uint64_t word) {
    return __crc32cd(static_cast<std::uint32_t>(crc), word);
}
ZABD_CRC_TARGET std::uint32_t add_4(std::uint32_t crc, std::uint32_t word) { return __crc32cw(crc, word); }
ZABD_CRC_TARGET std::uint32_t add_1(std::uint32_t crc, std::uint8_t byte) { return __crc32cb(crc, byte); }
const bool kHasInstructions = (::getauxval(AT_HWCAP) & HWCAP_CRC32) != 0;
#endif

#ifdef ZABD_CRC_TARGET
/// An instruction takes up to three cycles, and one can begin in each cycle. So three stripes are summed side by side.
constexpr std::size_t kStripeBytes = 128;

/// shift[n] advances byte n of a checksum over one stripe of zeros.
constexpr auto kShift = [] {
    std::array<std::array<std::uint32_t, 256>, 4> shift{};
    for (std::size_t bit = 0; bit < 32; ++bit) {
        std::uint32_t crc = 1u << bit;
        for (std::size_t i = 0; i < kStripeBytes; ++i) crc = (crc >> 8) ^ kTables[0][crc & 0xff];
        for (std::size_t byte = 0; byte < 256; ++byte)
            if ((byte >> bit % 8 & 1) != 0) shift[bit / 8][byte] ^= crc;
    }
    return shift;
}();

std::uint64_t after_stripe(std::uint64_t crc) {
    return kShift[0][crc & 0xff] ^ kShift[1][crc >> 8 & 0xff] ^ kShift[2][crc >> 16 & 0xff] ^
           kShift[3][crc >> 24 & 0xff];
}

ZABD_CRC_TARGET std::uint32_t crc32c_by_instructions(std::string_view content, std::uint32_t before) {
    std::uint64_t crc = ~before;
    const char* at = content.data();
    std::size_t left = content.size();
    for (; left >= 3 * kStripeBytes; at += 3 * kStripeBytes, left -= 3 * kStripeBytes) {
        std::uint64_t second = 0;
        std::uint64_t third = 0;
        for (std::size_t i = 0; i < kStripeBytes; i += 8) {
            crc = add_8(crc, load<std::uint64_t>(at + i));
            second = add_8(second, load<std::uint64_t>(at + kStripeBytes + i));
            third = add_8(third, load<std::uint64_t>(at + 2 * kStripeBytes + i));
        }
        crc = after_stripe(after_stripe(crc) ^ second) ^ third;
    }
    for (; left >= 8; at += 8, left -= 8) crc = add_8(crc, load<std::uint64_t>(at));
    auto narrow = static_cast<std::uint32_t>(crc);
    for (; left >= 4; at += 4, left -= 4) narrow = add_4(narrow, load<std::uint32_t>(at));
    for (; left > 0; ++at, --left) narrow = add_1(narrow, static_cast<unsigned char>(*at));
    return ~narrow;
}
#endif

}  // namespace

std::uint32_t crc32c_by_tables(std::string_view content, std::uint32_t before) {
    std::uint32_t crc = ~before;
    const char* at = content.data();
    std::size_t left = content.size();
    for (; left >= 8; at += 8, left -= 8) {
        const std::uint64_t word = load<std::uint64_t>(at) ^ crc;
        crc = 0;
        for (std::size_t n = 0; n < 8; ++n) crc ^= kTables[7 - n][(word >> (8 * n)) & 0xff];
    }
    for (; left > 0; ++at, --left) crc = (crc >> 8) ^ kTables[0][(crc ^ static_cast<unsigned char>(*at)) & 0xff];
    return ~crc;
}

std::uint32_t crc32c(std::string_view content, std::uint32_t before) {
#ifdef ZABD_CRC_TARGET
    if (kHasInstructions) return crc32c_by_instructions(content, before);
#endif
    return crc32c_by_tables(content, before);
}

}  // namespace zabd::storage
