#include "storage/disk/crc32c.hpp"

#include <isa-l/crc.h>

namespace zabd::storage {

std::uint32_t crc32c(std::string_view content, std::uint32_t before) {
    constexpr std::size_t kPieceBytes = 1 << 30;  // ISA-L's length is an int, and a corrupt file may claim any
    if (content.size() > kPieceBytes)
        return crc32c(content.substr(kPieceBytes), crc32c(content.substr(0, kPieceBytes), before));
    auto* bytes = reinterpret_cast<unsigned char*>(const_cast<char*>(content.data()));  // NOLINT: only read
    return ~::crc32_iscsi(bytes, static_cast<int>(content.size()), ~before);
}

}  // namespace zabd::storage
