// Any text as a credential's record: what has parsed reads back the same.
#include "base/assert.hpp"
#include "znode/credential.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace zabd::znode;
    static const auto fingerprint = fingerprint_of_subject("CN=app");
    const auto credential = parse_credential(fingerprint, {reinterpret_cast<const char*>(data), size});
    if (!credential) return 0;
    const auto again = parse_credential(fingerprint, text_of(*credential));
    ZABD_ASSERT(again && *again == *credential);
    return 0;
}
