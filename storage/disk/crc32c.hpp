// CRC-32C (Castagnoli): the checksum of everything that storage writes.
//
// Format    Reflected polynomial 0x82f63b78, initial value and final xor all ones: crc32c("123456789") = 0xe3069283.
#pragma once

#include <cstdint>
#include <string_view>

namespace zabd::storage {

/// `before` is the checksum of the bytes before `content`: crc32c("ab") == crc32c("b", crc32c("a")).
[[nodiscard]] std::uint32_t crc32c(std::string_view content, std::uint32_t before = 0);

}  // namespace zabd::storage
