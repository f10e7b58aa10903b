#include "wire/contenders.hpp"

#include "base/number.hpp"

#include <algorithm>
#include <array>
#include <span>

namespace zabd::wire {

namespace {

constexpr std::string_view kProtected = "_c_";
constexpr std::string_view kLeaseBase = "lease-";
constexpr std::string_view kLimitMark = "-of";

struct Base {
    std::string_view text;
    Share share;
};
constexpr std::array kCuratorBases{Base{"lock-", Share::kExclusive}, Base{"latch-", Share::kExclusive},
                                   Base{"__WRIT__", Share::kExclusive}, Base{"__READ__", Share::kShared}};
constexpr std::array kGoZkBases{Base{"lock-", Share::kExclusive}};
constexpr std::array kKazooBases{Base{"__lock__", Share::kExclusive}, Base{"__rlock__", Share::kShared}};
constexpr std::array kZooKeeperBases{Base{"n_", Share::kExclusive}};

bool is_hex(char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F'); }

/// 32 if the text begins with 32 hex digits, else 0.
std::size_t hex_prefix(std::string_view text) {
    constexpr std::size_t kDigits = 32;
    return text.size() >= kDigits && std::ranges::all_of(text.substr(0, kDigits), is_hex) ? kDigits : 0;
}

/// 36 if the text begins with a UUID in its usual form, 8-4-4-4-12, else 0.
std::size_t uuid_prefix(std::string_view text) {
    constexpr std::string_view kForm = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
    if (text.size() < kForm.size()) return 0;
    const auto fits = [](char c, char form) { return form == '-' ? c == '-' : is_hex(c); };
    return std::ranges::equal(text.substr(0, kForm.size()), kForm, fits) ? kForm.size() : 0;
}

std::optional<std::int32_t> parse_sequence(std::string_view text) {
    return text.size() < kNumberDigits ? std::nullopt : parse_number<std::int32_t>(text);
}

std::optional<Contender> parse_base(std::string_view text, Dialect dialect, std::span<const Base> bases) {
    for (const auto& base : bases) {
        if (!text.starts_with(base.text)) continue;
        if (const auto number = parse_sequence(text.substr(base.text.size()))) {
            return Contender{.name = {}, .dialect = dialect, .share = base.share, .number = *number};
        }
    }
    return std::nullopt;
}

std::optional<Contender> parse_protected(std::string_view id_and_base) {
    const auto after = [&](std::size_t id) { return id_and_base.substr(std::min(id + 1, id_and_base.size())); };
    if (const auto uuid = uuid_prefix(id_and_base)) return parse_base(after(uuid), Dialect::kCurator, kCuratorBases);
    if (const auto hex = hex_prefix(id_and_base)) return parse_base(after(hex), Dialect::kGoZk, kGoZkBases);
    return std::nullopt;
}

/// Parses "<session>-N". The session is in hex or decimal, and may be negative.
std::optional<Contender> parse_session(std::string_view text) {
    const std::size_t sign = text.starts_with('-') ? 1 : 0;
    const auto dash = text.find('-', sign);
    if (dash == std::string_view::npos || dash == sign) return std::nullopt;
    if (!std::ranges::all_of(text.substr(sign, dash - sign), is_hex)) return std::nullopt;
    constexpr std::array kBare{Base{"", Share::kExclusive}};
    return parse_base(text.substr(dash + 1), Dialect::kZooKeeper, kBare);
}

std::optional<Contender> parse_form(std::string_view name) {
    if (name.starts_with(kProtected)) return parse_protected(name.substr(kProtected.size()));
    if (name.starts_with("x-")) return parse_session(name.substr(2));
    if (const auto hex = hex_prefix(name)) return parse_base(name.substr(hex), Dialect::kKazoo, kKazooBases);
    if (auto bare = parse_base(name, Dialect::kCurator, kCuratorBases)) return bare;
    return parse_base(name, Dialect::kZooKeeper, kZooKeeperBases);
}

}  // namespace

std::optional<Contender> parse_contender(std::string_view name) {
    auto contender = parse_form(name);
    if (contender) contender->name = name;
    return contender;
}

bool is_twin(std::string_view name) {
    if (!name.starts_with(kTwinPrefix) || name.size() < kTwinPrefix.size() + kUniquePrefixBytes) return false;
    name.remove_prefix(kTwinPrefix.size());
    return name.starts_with(kProtected) && parse_base(name.substr(kUniquePrefixBytes), Dialect::kKazoo, kKazooBases);
}

std::optional<Contender> parse_lease(std::string_view name) {
    const auto base = name.rfind(kLeaseBase);
    const auto number =
        base == std::string_view::npos ? std::nullopt : parse_sequence(name.substr(base + kLeaseBase.size()));
    if (!number) return std::nullopt;
    Contender lease{.name = std::string(name), .dialect = Dialect::kCurator, .share = Share::kLease, .number = *number};
    if (const auto mark = name.rfind(kLimitMark, base); mark != std::string_view::npos) {
        auto limit = name.substr(mark + kLimitMark.size());
        lease.limit = take_number_before<std::size_t>('-', limit, 10);
    }
    return lease;
}

std::string lease_base(std::size_t limit) {
    return std::string(kLimitMark.substr(1)).append(std::to_string(limit)).append("-").append(kLeaseBase);
}

}  // namespace zabd::wire
