// Any text as java.env, which may read itself again, and as the rules of security.auth_to_local.
#include "base/assert.hpp"
#include "server/config/name_rules.hpp"
#include "server/config/script_reading.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace zabd;
    const std::string text(reinterpret_cast<const char*>(data), size);
    server::ScriptVariables variables([](const char*) { return nullptr; });
    const auto analyzed =
        server::analyze_script("java.env", variables, [&](const auto&) { return std::optional(text); });
    ZABD_ASSERT(analyzed || !analyzed.error().where.contains('\n'));
    if (const auto flags = variables.flags_in("JVMFLAGS"))
        for (const auto& flag : *flags) ZABD_ASSERT(!flag.text.empty());

    if (const auto rules = server::parse_name_rules(text)) {
        const auto name = (*rules)({.name = "ann", .host = "web", .realm = "HERE"}, true);
        ZABD_ASSERT(!name || !name->contains('@'));
    }
    return 0;
}
