#include "admin/preconditions.hpp"

#include "admin/body.hpp"
#include "admin/reply.hpp"
#include "base/number.hpp"
#include "base/text.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::admin {
namespace {

void add_tag(http::Response& response, const wire::Stat& stat, std::uint64_t variant) {
    response.headers.emplace_back(
        "ETag", fmt::format("\"{:x}-{:x}-{:x}-{:x}\"", stat.czxid.value, static_cast<std::uint32_t>(stat.version),
                            static_cast<std::uint32_t>(stat.aversion), variant));
}

std::string_view as_strong(std::string_view tag) { return tag.substr(tag.starts_with("W/") ? 2 : 0); }

std::vector<std::string> tags_in(const http::Request& request, std::string_view header) {
    if (!request.headers.contains(header)) return {};
    auto rest = trimmed(request.header(header), ", \t");
    if (rest == "*") return {"*"};
    std::vector<std::string> tags;
    do {
        const auto end = as_strong(rest).starts_with('"') ? rest.find('"', rest.find('"') + 1) : rest.npos;
        if (end == rest.npos)
            throw BadRequest{fmt::format("the header {} must be *, or an ETag with its quotes", header)};
        tags.emplace_back(rest.substr(0, end + 1));
        rest = trimmed(rest.substr(end + 1), ", \t");
    } while (!rest.empty());
    return tags;
}

}  // namespace

void add_entity_tag(http::Response& response, const wire::Stat& stat) { add_tag(response, stat, stat.mzxid.value); }

void add_entity_tag_of_body(http::Response& response, const wire::Stat& stat) {
    add_tag(response, stat, std::hash<std::string>()(response.body));
}

std::optional<wire::Stat> stat_in_tag(std::string_view tag) {
    if (!tag.starts_with('"')) return std::nullopt;
    tag.remove_prefix(1);
    const auto czxid = take_number_before<std::uint64_t>('-', tag, 16);
    const auto version = take_number_before<std::uint32_t>('-', tag, 16);
    const auto aversion = take_number_before<std::uint32_t>('-', tag, 16);
    const auto variant = take_number_before<std::uint64_t>('"', tag, 16);
    if (!czxid || !version || !aversion || !variant || *version == UINT32_MAX) return std::nullopt;  // -1 means any
    wire::Stat stat;
    stat.czxid = Zxid{*czxid};
    stat.version = static_cast<std::int32_t>(*version);
    stat.aversion = static_cast<std::int32_t>(*aversion);
    return stat;
}

Preconditions Preconditions::of(const http::Request& request) {
    return {.match = tags_in(request, "if-match"), .none_match = tags_in(request, "if-none-match")};
}

bool Preconditions::match_holds(const IsCurrent& is_current) const {
    return match.empty() || std::ranges::any_of(match, [&](const auto& tag) {
               return tag == "*" || (tag == as_strong(tag) && is_current(tag));
           });
}

bool Preconditions::none_match_holds(const IsCurrent& is_current) const {
    return std::ranges::none_of(none_match, [&](const auto& tag) { return tag == "*" || is_current(as_strong(tag)); });
}

void Preconditions::apply_to_read(http::Response& response) const {
    if (empty() || response.status != 200) return;
    const auto is_current = [&](std::string_view tag) { return tag == response.header("ETag"); };
    if (!match_holds(is_current)) {
        response = precondition_failed_reply();
    } else if (!none_match_holds(is_current)) {
        response = {
            .status = 304, .content_type = {}, .body = {}, .headers = std::move(response.headers), .stream = {}};
    }
}

http::Response precondition_failed_reply() {
    return error_reply(412, "BadVersion", "the condition in If-Match or If-None-Match does not hold");
}

}  // namespace zabd::admin
