#include "wire/ensemble_key.hpp"

#include "base/big_endian.hpp"

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <string_view>

namespace zabd::wire {
namespace {

constexpr std::string_view kMark = "zabd-ens";
constexpr std::size_t kMarkAt = 16;
constexpr std::size_t kNumberAt = kMarkAt + kMark.size();
static_assert(kNumberAt + sizeof(std::uint64_t) == kClusterSecretBytes);

}  // namespace

void mark_as_new(ClusterSecret& key) { std::ranges::copy(kMark, key.begin() + kMarkAt); }

void mark_as_new(ClusterSecret& key, std::uint64_t number) {
    mark_as_new(key);
    store_big_endian(key.data() + kNumberAt, number);
}

void remove_mark(ClusterSecret& key) { std::fill_n(key.begin() + kMarkAt, kMark.size(), 0); }

ClusterSecret renewed(ClusterSecret key, const ClusterSecret& random) {
    std::copy_n(random.begin(), kMarkAt, key.begin());
    return key;
}

bool of_one_ensemble(const ClusterSecret& one, const ClusterSecret& other) {
    return std::equal(one.begin() + kMarkAt, one.end(), other.begin() + kMarkAt);
}

std::uint64_t key_number(const ClusterSecret& key) { return load_big_endian<std::uint64_t>(key.data() + kNumberAt); }

std::optional<std::uint64_t> ensemble_number(const ClusterSecret& key) {
    if (std::memcmp(key.data() + kMarkAt, kMark.data(), kMark.size()) != 0) return std::nullopt;
    return key_number(key);
}

}  // namespace zabd::wire
