#include "znode/path.hpp"

#include "base/assert.hpp"
#include "base/utf8.hpp"

#include <algorithm>
#include <cstdio>
#include <cstring>

namespace zabd::znode {

namespace {

bool legal(char32_t code_point) {
    if (code_point < 0x20 || (code_point >= 0x7f && code_point <= 0x9f)) return false;  // control
    if (code_point >= 0xd800 && code_point <= 0xf8ff) return false;                     // surrogates, private use
    return code_point < 0xfff0;                                                         // specials
}

bool legal_component(std::string_view name) {
    if (name.empty() || name == "." || name == "..") return false;
    while (!name.empty()) {
        const auto [code_point, bytes] = first_character(name);
        if (bytes == 0 || !legal(code_point)) return false;
        name.remove_prefix(bytes);
    }
    return true;
}

using Word = std::uint64_t;
constexpr Word kEachByte = 0x0101'0101'0101'0101;
constexpr Word kHighBits = 0x80 * kEachByte;

Word word_at(std::string_view path, std::size_t at) {
    Word word;
    std::memcpy(&word, &path[at], sizeof word);
    return word;
}

/// Not 0 if a byte is below `limit`. For bytes below 0x80.
Word any_below(Word bytes, unsigned char limit) { return (bytes - limit * kEachByte) & kHighBits; }

/// Most paths: printable ASCII, and no name that is empty or begins with a dot. The first byte is a slash. Checks
/// eight bytes at once.
bool plainly_valid(std::string_view path) {
    if (path.back() == '/') return false;
    char padded[] = "xxxxxxxxx";
    if (path.size() <= sizeof(Word)) {
        path.copy(padded, path.size());
        path = {padded, sizeof(Word) + 1};
    }
    const auto last = path.size() - sizeof(Word);
    for (std::size_t at = 1;; at = std::min(at + sizeof(Word), last)) {
        const Word bytes = word_at(path, at);
        const Word above_tilde = (bytes | (bytes + kEachByte)) & kHighBits;
        // A zero byte where a slash is followed by '/' or '.', which differ in their lowest bit only.
        const Word pairs = (word_at(path, at - 1) ^ '/' * kEachByte) | ((bytes | kEachByte) ^ '/' * kEachByte);
        if ((above_tilde | any_below(bytes, ' ') | any_below(pairs, 1)) != 0) return false;
        if (at == last) return true;
    }
}

/// As path.rfind('/'), which looks at one byte at a time.
std::size_t last_slash(std::string_view path) {
    const auto* slash = path.empty() ? nullptr : static_cast<const char*>(::memrchr(path.data(), '/', path.size()));
    return slash ? static_cast<std::size_t>(slash - path.data()) : std::string_view::npos;
}

}  // namespace

bool valid_path(std::string_view path) {
    if (path == kRootPath) return true;
    if (path.empty() || path.front() != '/') return false;
    if (plainly_valid(path)) return true;
    while (!path.empty()) {
        path.remove_prefix(1);
        const auto name = path.substr(0, path.find('/'));
        if (!legal_component(name)) return false;
        path.remove_prefix(name.size());
    }
    return true;
}

bool has_slash_and_no_nul(std::string_view path) {
    return path.find('/') != std::string_view::npos && path.find('\0') == std::string_view::npos;
}

bool special_path(std::string_view path) {
    return path == kRootPath || path == kSystemPath || path == kQuotaPath || path == kConfigPath;
}

std::string_view parent_path(std::string_view path) {
    const auto slash = last_slash(path);
    ZABD_ASSERT(slash != std::string_view::npos);
    return slash == 0 ? kRootPath : path.substr(0, slash);
}

std::string_view base_name(std::string_view path) { return path.substr(last_slash(path) + 1); }

std::string child_path(std::string_view parent, std::string_view name) {
    return std::string(parent == kRootPath ? "" : parent).append("/").append(name);
}

bool is_at_or_below(std::string_view path, std::string_view top) {
    if (top == kRootPath) return path.starts_with('/');
    return path.starts_with(top) && (path.size() == top.size() || path[top.size()] == '/');
}

std::string sequence_suffix(std::int32_t creations) {
    char text[16];
    const auto length = std::snprintf(text, sizeof text, "%010d", creations);
    return {text, static_cast<std::size_t>(length)};
}

}  // namespace zabd::znode
