// Strict parsing of query parameters and JSON bodies: unknown or repeated members are errors.
//
// Effects   none. Threads: any.
// Errors    Failures are thrown as BadRequest, which dispatch() turns into a response.
#pragma once

#include "admin/node_values.hpp"
#include "base/ids.hpp"
#include "net/http/http.hpp"
#include "wire/acl.hpp"

#include <nlohmann/json.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace zabd::admin {

/// Thrown for an invalid request; the message is for the caller.
struct BadRequest {
    std::string message;
};
/// Entries per page of lists that continue with a cursor.
inline constexpr std::int64_t kPageDefault = 100;
inline constexpr std::int64_t kPageMax = 1000;
inline constexpr const char* kBadCursor = "invalid cursor: use the value of next from the previous page";

/// A parameter from 1 to `max`; larger numbers give `max`, and without the parameter it is `missing`. nullopt: invalid.
[[nodiscard]] std::optional<std::size_t> count_parameter(const http::Request& request, std::string_view name,
                                                         std::size_t missing, std::size_t max);

/// Parses the value of the parameter `session`. Throws BadRequest.
[[nodiscard]] SessionId session_parameter(std::string_view text);

/// Estimates the memory needed to parse and read the JSON text. Many small values need far more than their text.
[[nodiscard]] std::size_t parsed_bytes(std::string_view text);

/// The query parameters of a URL. Each must be known and occur once.
class Parameters {
public:
    explicit Parameters(const http::Request& request) : request_(request) {}

    /// nullopt: the parameter is missing. Throws BadRequest if the type is wrong or the value out of range.
    [[nodiscard]] std::optional<std::string> text(const std::string& name);
    [[nodiscard]] std::optional<std::int64_t> number(const std::string& name, std::int64_t min, std::int64_t max);
    /// "0x100000002".
    [[nodiscard]] std::optional<Zxid> zxid(const std::string& name);
    /// False if missing; "true" and an empty value are true.
    [[nodiscard]] bool flag(const std::string& name);

    /// Call this last: throws BadRequest if there is a parameter that was not read.
    void finish() const;

private:
    const http::Request& request_;
    std::set<std::string> read_;
};

/// The members of a JSON object. Each must be known, have the right type and occur once.
class Body {
public:
    /// Throws BadRequest if the text is not a JSON object, repeats a member, or is nested deeper than kDepthMax.
    explicit Body(std::string_view text);
    /// A nested object. Error messages prefix its members with `name`.
    explicit Body(nlohmann::json object, std::string name);
    /// For a request whose body is optional.
    [[nodiscard]] static Body or_empty(std::string_view text) { return Body(text.empty() ? "{}" : text); }

    static constexpr int kDepthMax = 8;

    /// nullopt: the member is missing. Throws BadRequest if the type is wrong or the value out of range.
    [[nodiscard]] std::optional<bool> flag(const std::string& name);
    [[nodiscard]] std::optional<std::int64_t> number(const std::string& name, std::int64_t min, std::int64_t max);
    [[nodiscard]] std::optional<std::string> text(const std::string& name);
    [[nodiscard]] std::optional<Zxid> zxid(const std::string& name);
    /// {"format": "text" | "json" | "hex" | "base64", "value": "..."}. With json the value is text that must be valid
    /// JSON. The members size and truncated, copied from a response, are accepted unless the value is truncated.
    [[nodiscard]] std::optional<std::string> data(const std::string& name);
    /// [{"scheme": "digest", "id": "ben:...", "perms": "cdrwa"}, ...]
    [[nodiscard]] std::optional<wire::AclList> acl(const std::string& name);
    [[nodiscard]] std::optional<Body> object(const std::string& name);
    /// A member of any type, which counts as read from now on. Null: it is missing.
    const nlohmann::json* find(const std::string& name);

    /// Call this last: throws BadRequest if there is a member that was not read.
    void finish() const;

private:
    [[nodiscard]] std::string where(const std::string& name) const;

    nlohmann::json object_;
    std::string name_;  // path of a nested object, for messages
    std::set<std::string> read_;
};

}  // namespace zabd::admin
