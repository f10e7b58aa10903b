// Any bytes as a position, and as the entries of a batch: whatever is accepted reads the same after it is written.
#include "base/assert.hpp"
#include "wire/feed.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace {

using namespace zabd::wire;

template <class Entry>
void check_entries(std::string_view bytes) {
    static_cast<void>(for_each_entry<Entry>(bytes, [](const Entry& entry) {
        const auto written = encoded(entry);
        ZABD_ASSERT(encoded(decoded<Entry>(written).value()) == written);
    }));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string_view bytes(reinterpret_cast<const char*>(data), size);
    if (const auto position = parse_position(bytes)) ZABD_ASSERT(parse_position(position_text(*position)) == position);
    check_entries<FeedChange>(bytes);
    check_entries<SubtreeNode>(bytes);
    return 0;
}
