#include "wire/contenders.hpp"

#include "base/assert.hpp"
#include "base/number.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <map>
#include <span>
#include <tuple>
#include <utility>

namespace zabd::wire {

namespace {

constexpr std::size_t kNumberDigits = 10;  // at least; the server pads with zeros to this width, sign included
constexpr std::string_view kProtected = "_c_";
constexpr std::size_t kGuidBytes = 40;  // "_c_<uuid>-"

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
    if (!name.starts_with(kTwinPrefix) || name.size() < kTwinPrefix.size() + kGuidBytes) return false;
    name.remove_prefix(kTwinPrefix.size());
    return name.starts_with(kProtected) && parse_base(name.substr(kGuidBytes), Dialect::kKazoo, kKazooBases);
}

std::vector<Contender> parse_contenders(const std::vector<std::string>& children) {
    std::vector<Contender> contenders;
    std::map<std::string_view, std::string_view> twins;  // by guid
    for (const std::string_view child : children) {
        if (is_twin(child)) {
            twins.emplace(child.substr(kTwinPrefix.size(), kGuidBytes), child);
        } else if (auto contender = parse_contender(child)) {
            contenders.push_back(*std::move(contender));
        }
    }
    for (auto& contender : contenders) {
        const auto twin = twins.find(std::string_view(contender.name).substr(0, kGuidBytes));
        if (twin != twins.end()) contender.twin = twin->second;
    }
    // The name is compared too, so that the order does not depend on the order of `children`.
    std::ranges::sort(contenders, {}, [](const Contender& c) { return std::tie(c.number, c.share, c.name); });
    return contenders;
}

bool numbers_tell_order(const std::vector<Contender>& contenders) {
    const auto unordered = [](const Contender& a, const Contender& b) {
        return a.number == b.number && (a.share == b.share || a.number == std::numeric_limits<std::int32_t>::max());
    };
    return std::ranges::none_of(contenders, [](const Contender& c) { return c.number < 0; }) &&
           std::ranges::adjacent_find(contenders, unordered) == contenders.end();
}

void order_by_czxid(std::vector<Contender>& contenders) { std::ranges::sort(contenders, {}, &Contender::czxid); }

bool mixes_blind_dialects(const std::vector<Contender>& contenders) {
    const auto kazoo = [](const Contender& c) { return c.dialect == Dialect::kKazoo; };
    const auto curator = [](const Contender& c) {
        return (c.dialect == Dialect::kCurator || c.dialect == Dialect::kGoZk) && c.twin.empty();
    };
    return std::ranges::any_of(contenders, kazoo) && std::ranges::any_of(contenders, curator);
}

std::optional<std::size_t> place_of(const std::vector<Contender>& ordered, std::string_view name) {
    const auto found = std::ranges::find(ordered, name, &Contender::name);
    if (found == ordered.end()) return std::nullopt;
    return static_cast<std::size_t>(found - ordered.begin());
}

const Contender* blocker_of(const std::vector<Contender>& ordered, std::size_t place) {
    ZABD_ASSERT(place < ordered.size());
    const bool shares = ordered[place].share == Share::kShared;
    for (auto i = place; i-- > 0;) {
        if (!shares || ordered[i].share == Share::kExclusive) return &ordered[i];
    }
    return nullptr;
}

std::string fitting_twin(const std::vector<Contender>& ordered, std::size_t place) {
    ZABD_ASSERT(place < ordered.size());
    const auto& own = ordered[place];
    if (!own.twin.ends_with(kFirstPlace)) return own.twin;
    const auto ahead = std::span(ordered).first(place);
    const auto numbered = [](const Contender& c) {
        return c.dialect == Dialect::kKazoo || (!c.twin.empty() && !c.twin.ends_with(kFirstPlace));
    };
    if (std::ranges::count(ahead, Dialect::kGoZk, &Contender::dialect) > 0) return {};
    if (std::ranges::none_of(ahead, numbered)) return own.twin;
    return own.twin.substr(0, own.twin.size() - kFirstPlace.size()) + own.name.substr(own.name.size() - kNumberDigits);
}

}  // namespace zabd::wire
