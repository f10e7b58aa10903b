// Any bytes as what a running server hands over: refused, or read as something that is written and read as the same.
#include "base/assert.hpp"
#include "server/hot_restart/handover.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace zabd;
    using namespace zabd::server::hot_restart;
    const auto decode = [](std::string_view bytes) {
        return decode_handover(bytes, std::vector<Descriptor>(std::min(handed_descriptors(bytes), bytes.size())));
    };
    const auto handover = decode({reinterpret_cast<const char*>(data), size});
    if (!handover) return 0;
    const auto bytes = encoded_handover(*handover);
    const auto again = decode(bytes);
    ZABD_ASSERT(again && encoded_handover(*again) == bytes);
    return 0;
}
