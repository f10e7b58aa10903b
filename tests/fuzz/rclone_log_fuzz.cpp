// Any text as the messages of rclone: each diagnosis is one short printable line.
#include "base/assert.hpp"
#include "storage/backup/store/diagnosis.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace zabd::backup;
    const std::string_view log(reinterpret_cast<const char*>(data), size);
    const auto check = [](const Diagnosis& found) {
        ZABD_ASSERT(found.text.size() < 2000);
        ZABD_ASSERT(std::ranges::all_of(found.text, [](char one) { return one >= ' ' && one <= '~'; }));
    };
    check(diagnose(log, size % 2 == 0));
    for (const auto& [name, found] : diagnose_files(log, size % 2 == 0)) check(found);
    return 0;
}
