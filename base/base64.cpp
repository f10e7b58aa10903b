#include "base/base64.hpp"

#include <openssl/evp.h>

namespace zabd {

std::string base64_of(std::string_view bytes) {
    std::string text((bytes.size() + 2) / 3 * 4, '=');  // OpenSSL also writes the string's final NUL
    ::EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                      reinterpret_cast<const unsigned char*>(bytes.data()), static_cast<int>(bytes.size()));
    return text;
}

std::optional<std::string> from_base64(std::string_view text) {
    if (text.empty()) return "";
    if (text.size() % 4 != 0) return std::nullopt;
    std::string bytes(text.size() / 4 * 3, '\0');
    ::EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                      reinterpret_cast<const unsigned char*>(text.data()), static_cast<int>(text.size()));
    bytes.resize(bytes.size() - (text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0));
    // OpenSSL accepts blanks, misplaced padding and leftover bits. This finds them, and also what it has refused.
    return base64_of(bytes) == text ? std::optional(std::move(bytes)) : std::nullopt;
}

}  // namespace zabd
