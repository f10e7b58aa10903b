#include "znode/digest.hpp"

#include "wire/jute.hpp"
#include "znode/path.hpp"

#include <libdeflate.h>

#include <algorithm>
#include <array>
#include <bit>
#include <functional>

namespace zabd::znode {

namespace {

constexpr std::size_t kStatBytes = 6 * sizeof(std::int64_t) + 3 * sizeof(std::int32_t);
/// A call of libdeflate costs more than copying so many bytes.
constexpr std::size_t kJoinedBytesMax = 448;

bool in_digest(std::string_view path) { return !path.starts_with("/zookeeper/"); }

std::uint32_t crc_of(std::uint32_t crc, std::string_view bytes) {
    if (bytes.empty()) return crc;  // for a null pointer, libdeflate would begin a new CRC
    return libdeflate_crc32(crc, bytes.data(), bytes.size());
}

void write_stat(Zxid czxid, const NodeDetails& of, char* to) {
    wire::InPlaceEncoder out(to);
    wire::encode_fields(out, czxid, of.mzxid, of.pzxid, of.ctime_ms, of.mtime_ms, of.version, of.creations, of.aversion,
                        of.owner);
}

}  // namespace

std::uint32_t compute_digest(std::string_view path, std::string_view data, Zxid czxid, const NodeDetails& details) {
    if (!in_digest(path)) return 0;
    if (path == kRootPath) path = {};
    std::array<char, kJoinedBytesMax + kStatBytes> joined;
    char* stat = joined.data();
    std::uint32_t crc = 0;
    if (path.size() + data.size() <= kJoinedBytesMax) {
        stat = std::copy(data.begin(), data.end(), std::copy(path.begin(), path.end(), stat));
    } else {
        crc = crc_of(crc_of(0, path), data);
    }
    write_stat(czxid, details, stat);
    return crc_of(crc, {joined.data(), stat + kStatBytes});
}

/// A CRC is linear: those of two texts of one length differ by the bare CRC of the texts' difference.
std::uint32_t changed_digest(const NodeDetails& before, const NodeDetails& after, std::string_view path) {
    if (!in_digest(path)) return 0;
    using Words = std::array<std::uint64_t, sizeof(NodeDetails) / sizeof(std::uint64_t)>;
    auto words = std::bit_cast<Words>(before);
    std::ranges::transform(words, std::bit_cast<Words>(after), words.begin(), std::bit_xor());
    // Zeros in front do not change a bare CRC, and libdeflate is fastest with a multiple of 16 bytes.
    std::array<char, 64> difference{};
    write_stat({}, std::bit_cast<NodeDetails>(words), &difference[difference.size() - kStatBytes]);
    return before.digest ^ ~crc_of(~0u, {difference.data(), difference.size()});
}

}  // namespace zabd::znode
