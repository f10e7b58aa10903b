// CRC-32C (Castagnoli): the checksum of everything that storage writes.
//
// Format    Reflected polynomial 0x82f63b78, initial value and final xor all ones: crc32c("123456789") = 0xe3069283.
//
// The code uses the CPU's instructions on amd64 and arm64 if it has them (tested once, at run time), else eight tables.
#pragma once

#include <cstdint>
#include <string_view>

namespace zabd::storage {

/// `before` is the checksum of the bytes before `content`: crc32c("ab") == crc32c("b", crc32c("a")).
[[nodiscard]] std::uint32_t crc32c(std::string_view content, std::uint32_t before = 0);

/// The same with tables only; for tests.
[[nodiscard]] std::uint32_t crc32c_by_tables(std::string_view content, std::uint32_t before = 0);

}  // namespace zabd::storage
