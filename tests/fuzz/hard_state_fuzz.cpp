// Any bytes as a slot of the hard state, with a checksum that fits: what decodes encodes to the same bytes.
#include "base/assert.hpp"
#include "storage/disk/crc32c.hpp"
#include "storage/hard_state.hpp"
#include "wire/jute.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace zabd;
    using namespace zabd::storage;
    constexpr std::size_t kContentBytes = 88, kLineageBytes = 32;
    const std::string_view input(reinterpret_cast<const char*>(data), size);
    ZABD_ASSERT(!decode_slot(input) || input.size() >= kContentBytes);

    std::string content(input);
    content.resize(kContentBytes + kLineageBytes);
    const auto sum_of = [](std::string_view bytes) { return wire::encoded(static_cast<std::int32_t>(crc32c(bytes))); };
    auto slot_bytes = "zabdhard" + sum_of(content.substr(0, kContentBytes)) + content;
    slot_bytes += sum_of(slot_bytes);
    if (const auto slot = decode_slot(slot_bytes)) ZABD_ASSERT(encode_slot(*slot).starts_with(slot_bytes));
    return 0;
}
