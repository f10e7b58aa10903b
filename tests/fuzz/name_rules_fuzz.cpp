// Any text as the rules of security.auth_to_local.
#include "base/assert.hpp"
#include "config/name_rules.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace zabd;
    const std::string text(reinterpret_cast<const char*>(data), size);
    if (const auto rules = config::parse_name_rules(text)) {
        const auto name = (*rules)({.name = "ann", .host = "web", .realm = "HERE"}, true);
        ZABD_ASSERT(!name || !name->contains('@'));
    }
    return 0;
}
