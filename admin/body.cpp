#include "admin/body.hpp"

#include "admin/json_text.hpp"
#include "base/base64.hpp"
#include "base/number.hpp"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

using nlohmann::json;

std::string outside(std::int64_t min, std::int64_t max) {
    return " must be a whole number from " + std::to_string(min) + " to " + std::to_string(max);
}

std::optional<Zxid> checked_zxid(const std::optional<std::string>& text, const std::string& what) {
    if (!text) return std::nullopt;
    const auto zxid = parse_hex(*text);
    if (!zxid) throw BadRequest{what + " must be a zxid such as 0x100000002"};
    return Zxid{*zxid};
}

/// Refuses repeated members: nlohmann's parser keeps the last one silently.
class Strict {
public:
    bool operator()(int depth, json::parse_event_t event, json& parsed) {
        using enum json::parse_event_t;
        if (depth > Body::kDepthMax) throw BadRequest{"the body is nested too deeply"};
        if (event == object_start) members_.emplace_back();
        if (event == object_end) members_.pop_back();
        if (event == key && !members_.back().insert(parsed.get<std::string>()).second)
            throw BadRequest{"the body repeats the member " + parsed.get<std::string>()};
        return true;
    }

private:
    std::vector<std::set<std::string>> members_;
};

json parsed(std::string_view text) {
    Strict strict;
    auto body = parse_json(text, std::ref(strict));
    if (body.is_discarded()) throw BadRequest{"the body is not JSON"};
    if (!body.is_object()) throw BadRequest{"the body must be a JSON object"};
    return body;
}

/// Other algorithms than SHA-1 can be configured.
bool has_hash(std::string_view digest) {
    constexpr std::size_t kHashBytesMin = 16;
    const auto hash = from_base64(digest.substr(digest.find(':') + 1));
    return hash && hash->size() >= kHashBytesMin && hash->size() % 4 == 0;
}

}  // namespace

std::size_t parsed_bytes(std::string_view text) {
    constexpr std::size_t kValueBytes = 128;
    std::size_t values = 0;
    bool in_string = false;
    for (std::size_t at = 0; at < text.size(); ++at) {
        const char c = text[at];
        if (c == '"') in_string = !in_string;
        if (in_string && c == '\\') ++at;
        if (!in_string && (c == ',' || c == ':' || c == '[' || c == '{')) ++values;
    }
    return 2 * text.size() + values * kValueBytes;
}

std::optional<std::size_t> count_parameter(const http::Request& request, std::string_view name, std::size_t missing,
                                           std::size_t max) {
    const auto text = request.parameter(name);
    if (!text) return missing;
    const auto number = parse_number<std::size_t>(*text).value_or(0);
    if (number == 0) return std::nullopt;
    return std::min(number, max);
}

SessionId session_parameter(std::string_view text) {
    const auto id = parse_hex(text);
    if (!id || *id == 0) throw BadRequest{"the parameter session must be an id such as 0x1a2b"};
    return SessionId{static_cast<std::int64_t>(*id)};
}

std::optional<std::string> Parameters::text(const std::string& name) {
    if (!request_.query.contains(name)) return std::nullopt;
    read_.insert(name);
    if (request_.query.count(name) > 1) throw BadRequest{"the parameter " + name + " is repeated"};
    return request_.parameter(name);
}

std::optional<std::int64_t> Parameters::number(const std::string& name, std::int64_t min, std::int64_t max) {
    const auto value = text(name);
    if (!value) return std::nullopt;
    const auto number = parse_number<std::int64_t>(*value);
    if (!number || *number < min || *number > max) throw BadRequest{"the parameter " + name + outside(min, max)};
    return number;
}

std::optional<Zxid> Parameters::zxid(const std::string& name) {
    return checked_zxid(text(name), "the parameter " + name);
}

bool Parameters::flag(const std::string& name) {
    const auto value = text(name);
    if (!value || *value == "false") return false;
    if (*value == "true" || value->empty()) return true;
    throw BadRequest{"the parameter " + name + " must be true or false"};
}

void Parameters::finish() const {
    for (const auto& [name, value] : request_.query)
        if (!read_.contains(name)) throw BadRequest{"unknown parameter: " + name};
}

Body::Body(std::string_view text) : Body(parsed(text), "") {}

Body::Body(json object, std::string name) : object_(std::move(object)), name_(std::move(name)) {}

std::string Body::where(const std::string& name) const { return name_.empty() ? name : name_ + "." + name; }

const json* Body::find(const std::string& name) {
    const auto found = object_.find(name);
    if (found == object_.end()) return nullptr;
    read_.insert(name);
    return &*found;
}

std::optional<bool> Body::flag(const std::string& name) {
    const auto* value = find(name);
    if (!value) return std::nullopt;
    if (!value->is_boolean()) throw BadRequest{where(name) + " must be true or false"};
    return value->get<bool>();
}

std::optional<std::int64_t> Body::number(const std::string& name, std::int64_t min, std::int64_t max) {
    const auto* value = find(name);
    if (!value) return std::nullopt;
    if (!value->is_number_integer()) throw BadRequest{where(name) + " must be a whole number"};
    const bool huge =
        value->is_number_unsigned() && value->get<std::uint64_t>() > static_cast<std::uint64_t>(INT64_MAX);
    if (huge || value->get<std::int64_t>() < min || value->get<std::int64_t>() > max)
        throw BadRequest{where(name) + outside(min, max)};
    return value->get<std::int64_t>();
}

std::optional<std::string> Body::text(const std::string& name) {
    const auto* value = find(name);
    if (!value) return std::nullopt;
    if (!value->is_string()) throw BadRequest{where(name) + " must be a string"};
    return value->get<std::string>();
}

std::optional<Zxid> Body::zxid(const std::string& name) { return checked_zxid(text(name), where(name)); }

std::optional<std::string> Body::data(const std::string& name) {
    const auto* value = find(name);
    if (!value) return std::nullopt;
    if (!value->is_object())
        throw BadRequest{where(name) + R"( must be an object such as {"format": "text", "value": "hello"})"};
    Body data(*value, where(name));
    const auto format_name = data.text("format");
    const auto content = data.text("value");
    static_cast<void>(data.number("size", 0, INT64_MAX));
    if (data.flag("truncated").value_or(false))
        throw BadRequest{where(name) + " is truncated: read the node again with a larger data_max"};
    data.finish();
    const auto format = format_name ? format_of(*format_name) : std::nullopt;
    if (!format || format == Format::kAuto) throw BadRequest{where(name) + ".format must be text, json, hex or base64"};
    if (!content) throw BadRequest{where(name) + ".value is missing"};
    auto bytes = bytes_of(*content, *format);
    if (!bytes) throw BadRequest{where(name) + ".value is not valid " + *format_name};
    return bytes;
}

std::optional<wire::AclList> Body::acl(const std::string& name) {
    const auto* value = find(name);
    if (!value) return std::nullopt;
    if (!value->is_array()) throw BadRequest{where(name) + " must be an array"};
    wire::AclList list;
    for (const auto& element : *value) {
        const auto at = where(name) + "[" + std::to_string(list.size()) + "]";
        if (!element.is_object()) throw BadRequest{at + " must be an object"};
        Body entry(element, at);
        auto scheme = entry.text("scheme");
        auto id = entry.text("id");
        const auto perms = entry.text("perms");
        entry.finish();
        if (!scheme || !id || !perms) throw BadRequest{at + " needs scheme, id and perms"};
        const auto permissions = permissions_of(*perms);
        if (!permissions) throw BadRequest{at + ".perms may only have the letters c, d, r, w and a, each once"};
        if (*permissions == 0) throw BadRequest{at + ".perms is empty: leave the entry out, or give it permissions"};
        if (*scheme == "digest" && !has_hash(*id))
            throw BadRequest{at + ".id must be user:base64(SHA-1(user:password)), or no password would match it"};
        list.push_back({.permissions = *permissions, .id = {.scheme = std::move(*scheme), .id = std::move(*id)}});
    }
    return list;
}

std::optional<Body> Body::object(const std::string& name) {
    const auto* value = find(name);
    if (!value) return std::nullopt;
    if (!value->is_object()) throw BadRequest{where(name) + " must be an object"};
    return Body(*value, where(name));
}

void Body::finish() const {
    for (const auto& [name, value] : object_.items())
        if (!read_.contains(name)) throw BadRequest{"the body has an unknown member: " + where(name)};
}

}  // namespace zabd::admin
