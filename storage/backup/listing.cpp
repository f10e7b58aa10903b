#include "storage/backup/listing.hpp"

#include "base/text.hpp"
#include "storage/disk/gzip.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <ranges>
#include <utility>

namespace zabd::backup {
namespace {

/// Why a file that zabd has written cannot be read. Empty: it is some other file, such as a checksum.
std::string_view why_packed(const std::string& text) {
    constexpr std::array kSuffixes{".age", ".asc", ".bz2", ".enc", ".gpg", ".lz4", ".xz", ".zip", ".zst"};
    if (!Name::parse_start(text)) return {};
    if (text.ends_with(".bin")) return "rclone has encrypted it, so put crypt+ before the store's address";
    const bool packed = std::ranges::any_of(kSuffixes, [&](const char* suffix) { return text.ends_with(suffix); });
    return packed ? "decrypt or decompress it first" : "";
}

}  // namespace

Listing Listing::of(std::vector<std::string> names) {
    Listing listing;
    for (auto& text : names) {
        const auto name = Name::parse(text.ends_with(storage::kGzipSuffix) ? text.substr(0, text.rfind('.')) : text);
        if (name && !listing.files.contains(*name)) {
            listing.files.emplace(*name, std::move(text));
        } else {
            listing.unused.push_back(std::move(text));
        }
    }
    return listing;
}

std::vector<std::string> Listing::notes() const {
    constexpr std::size_t kNamedMax = 100;
    std::vector<std::string> lines;
    for (const auto& text : unused | std::views::take(kNamedMax)) {
        auto why = why_packed(text);
        if (const auto name = Name::parse_start(text); name && files.contains(*name)) why = "the original is there";
        if (text.starts_with("unfinished-") || text.ends_with(".partial")) why = "it is incomplete";
        if (why.empty()) why = "zabd gives no file such a name";
        lines.push_back(fmt::format("{} is not used: {}", printable(text), why));
    }
    if (unused.size() > kNamedMax)
        lines.push_back(fmt::format("{} more files are not used", unused.size() - kNamedMax));
    return lines;
}

std::optional<std::string> Listing::why_incomplete() const {
    for (const auto& text : unused | std::views::reverse) {
        const auto why = why_packed(text);
        if (!why.empty() && Name::parse_start(text).value_or(Name()).zxid > highest())
            return fmt::format("the newest transactions are in {}, which cannot be read: {}", printable(text), why);
    }
    return std::nullopt;
}

}  // namespace zabd::backup
