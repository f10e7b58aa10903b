// Any text as a moment, or as the name of a file of an archive: what is understood can be written, and reads as the
// same.
#include "base/assert.hpp"
#include "base/lineage.hpp"
#include "storage/backup/format.hpp"
#include "storage/backup/recovery_target.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace zabd;
    using namespace zabd::backup;
    constexpr WallTime kNow{1'800'000'000'000};
    const std::string text(reinterpret_cast<const char*>(data), size);
    if (const auto target = parse_target(text, kNow)) {
        ZABD_ASSERT(target->zxid.has_value() != target->time_ms.has_value());
        ZABD_ASSERT(target->time_ms.value_or(0) >= 0 && !target->text_with_zone().empty());
        const auto again = parse_target(target->text(), kNow);
        ZABD_ASSERT(again && again->zxid == target->zxid && again->time_ms == target->time_ms);
    }
    if (const auto name = Name::parse(text)) ZABD_ASSERT(name->text() == text);
    if (const auto id = parse_history(text)) ZABD_ASSERT(parse_history(history_text(*id)) == id);
    return 0;
}
