// Builds JSON responses and error responses.
#pragma once

#include "base/ids.hpp"
#include "base/text.hpp"
#include "net/http/http.hpp"
#include "wire/error_codes.hpp"

#include <nlohmann/json_fwd.hpp>

#include <string>
#include <string_view>
#include <system_error>

namespace zabd::admin {

/// Sends `body`. Invalid UTF-8 in its strings is replaced.
[[nodiscard]] http::Response json_reply(const nlohmann::json& body, unsigned status = 200);
[[nodiscard]] http::Response json_text_reply(std::string text, unsigned status = 200);
/// {"error": {"code": "NoNode", "message": "..."}}
[[nodiscard]] http::Response error_reply(unsigned status, std::string_view code, std::string_view message);
/// The response to a request that the core or a server answered with an error: 404 NoNode; 403 NoAuth; 409 BadVersion,
/// NodeExists, NotEmpty, NoChildrenForEphemerals; 400 BadArguments, InvalidACL; 503 or 504 if there was no answer.
[[nodiscard]] http::Response error_reply(wire::ErrorCode error, std::string_view path);
[[nodiscard]] http::Response no_memory_reply(const http::NoMemory& lack);
/// For an operation of the client library.
[[nodiscard]] http::Response failure_reply(const std::error_code& error, std::string_view path);
/// For a create that takes the parameter parents.
[[nodiscard]] http::Response creation_failure_reply(const std::error_code& error, const std::string& path);

/// A handler throws this to end the request with `response`.
struct RequestFailed {
    http::Response response;
};

}  // namespace zabd::admin
