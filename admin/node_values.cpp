#include "admin/node_values.hpp"

#include "admin/json_text.hpp"
#include "base/base64.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "wire/acl_text.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <utility>

namespace zabd::admin {
namespace {

constexpr std::array<std::pair<std::string_view, Format>, 5> kFormats{{{"auto", Format::kAuto},
                                                                       {"text", Format::kText},
                                                                       {"json", Format::kJson},
                                                                       {"hex", Format::kHex},
                                                                       {"base64", Format::kBase64}}};

template <class Predicate>
bool all_characters(std::string_view text, Predicate predicate) {
    const auto fits_as_ascii = [&](unsigned char byte) { return byte < 0x80 && predicate(byte); };
    if (std::ranges::all_of(text, fits_as_ascii)) return true;
    while (!text.empty()) {
        const auto character = first_character(text);
        if (character.bytes == 0 || !predicate(character.code_point)) return false;
        text.remove_prefix(character.bytes);
    }
    return true;
}

bool showable(char32_t character) {
    if (character == '\t' || character == '\n' || character == '\r') return true;
    return character >= 0x20 && (character < 0x7f || character > 0x9f);
}

bool is_document(std::string_view data) {
    const auto first = data.find_first_not_of(" \t\r\n");
    if (first == std::string_view::npos || (data[first] != '{' && data[first] != '[')) return false;
    return is_valid_json(data);
}

Format best_for(std::string_view data, Format wanted) {
    switch (wanted) {
        case Format::kAuto:
            if (is_document(data)) return Format::kJson;
            return all_characters(data, showable) ? Format::kText : Format::kHex;
        case Format::kJson:
            if (is_valid_json(data)) return Format::kJson;
            [[fallthrough]];
        case Format::kText: return is_utf8(data) ? Format::kText : Format::kHex;
        case Format::kHex:
        case Format::kBase64: break;
    }
    return wanted;
}

/// Truncates valid UTF-8 without cutting a character.
std::string_view cut(std::string_view text, std::size_t bytes_max) {
    if (text.size() <= bytes_max) return text;
    while (bytes_max > 0 && (static_cast<unsigned char>(text[bytes_max]) & 0xc0) == 0x80) --bytes_max;
    return text.substr(0, bytes_max);
}

}  // namespace

std::optional<Format> format_of(std::string_view name) {
    for (const auto& [known, format] : kFormats)
        if (known == name) return format;
    return std::nullopt;
}

std::string_view name_of(Format format) {
    return std::ranges::find(kFormats, format, [](const auto& known) { return known.second; })->first;
}

EncodedValue encode_value(std::string_view data, Format format, std::size_t bytes_max) {
    EncodedValue result{.format = best_for(data, format), .value = {}, .size = data.size(), .truncated = false};
    switch (result.format) {
        case Format::kHex: result.value = hex_of_bytes(data.substr(0, bytes_max)); break;
        case Format::kBase64: result.value = base64_of(data.substr(0, bytes_max)); break;
        default: result.value = cut(data, bytes_max); break;
    }
    result.truncated = data.size() > bytes_max;
    return result;
}

std::optional<std::string> bytes_of(std::string_view value, Format format) {
    switch (format) {
        case Format::kAuto: return std::nullopt;
        case Format::kJson: return is_valid_json(value) ? std::optional<std::string>(value) : std::nullopt;
        case Format::kText: break;
        case Format::kHex: return from_hex(value);
        case Format::kBase64: return from_base64(value);
    }
    return std::string(value);
}

std::optional<std::int32_t> permissions_of(std::string_view perms) {
    const auto permissions = wire::parse_permissions(perms);
    return permissions && wire::permission_letters(*permissions).size() == perms.size() ? permissions : std::nullopt;
}

}  // namespace zabd::admin
