#include "storage/backup/format.hpp"

#include "base/number.hpp"
#include "storage/backup/recovery_target.hpp"
#include "storage/disk/crc32c.hpp"
#include "wire/jute.hpp"

#include <fmt/format.h>

#include <ctime>

namespace zabd::backup {

std::optional<Header> Header::parse(std::string_view bytes) {
    Header header;
    wire::Decoder in(bytes);
    const auto decode = [&](auto&... field) { (wire::decode(in, field), ...); };
    decode(header.kind, header.server, header.from, header.to, header.members);
    if (!in.rest().empty()) decode(header.lineage, header.of_archive);
    if (!in.rest().empty()) decode(header.timelines);
    if (!in.rest().empty()) decode(header.stale);
    if (in.failed() || (header.kind != Kind::kBase && header.kind != Kind::kLog)) return std::nullopt;
    return header;
}

std::string FrameEncoder::begin(const Header& header) {
    return std::string(kMagic) +
           wire::encoded(static_cast<std::int32_t>(header.has_tenants ? kFormatVersionWithTenants : kFormatVersion)) +
           frame(Frame::kHeader, wire::encoded(header) + (header.stale ? wire::encoded(true) : ""));
}

std::string FrameEncoder::frame(Frame type, std::string_view content) {
    std::string bytes(kFrameHeadBytes, '\0');
    bytes.push_back(static_cast<char>(type));
    bytes.append(content);
    checksum_ = storage::crc32c(std::string_view(bytes).substr(kFrameHeadBytes), checksum_);
    store_big_endian(bytes.data(), static_cast<std::uint32_t>(content.size() + 1));
    store_big_endian(bytes.data() + 4, checksum_);
    return bytes;
}

std::string Name::text() const {
    auto time = time_text(time_ms);
    std::erase_if(time, [](char one) { return one == '-' || one == ':'; });
    return fmt::format("{}-{:016x}-{}.{}", time, zxid.value, server, kind == Kind::kBase ? "base" : "log");
}

std::optional<Name> Name::parse(const std::string& text) {
    constexpr std::size_t kMillisAt = 16, kZxidAt = 21, kServerAt = 38;
    std::tm fields{};
    if (text.size() <= kServerAt || ::strptime(text.c_str(), "%Y%m%dT%H%M%S", &fields) == nullptr) return std::nullopt;
    Name name{.kind = text.ends_with(".base") ? Kind::kBase : Kind::kLog};
    const std::string_view all = text;
    const auto millis = leading_number<std::uint16_t>(all.substr(kMillisAt)).value_or(0);
    name.zxid.value = leading_number<std::uint64_t>(all.substr(kZxidAt), 16).value_or(0);
    name.server = leading_number<decltype(name.server)>(all.substr(kServerAt)).value_or(0);
    name.time_ms = ::timegm(&fields) * 1000 + millis;
    return name.text() == text ? std::optional(name) : std::nullopt;
}

std::optional<Name> Name::parse_start(const std::string& text) {
    const auto kind_at = text.find('.', text.find('Z'));
    return kind_at == std::string::npos ? std::nullopt : parse(text.substr(0, text.find('.', kind_at + 1)));
}

}  // namespace zabd::backup
