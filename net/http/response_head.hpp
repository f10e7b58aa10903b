// The status line and headers of a response, as bytes.
#pragma once

#include "net/http/http.hpp"

#include <string>

namespace zabd::http {

struct Framing {
    bool is_http_1_1 = true;  // else a stream ends with its connection
    bool keep_alive = false;
};
/// Ends with the empty line.
[[nodiscard]] std::string response_head(const Response& response, Framing framing);
/// False if a header name or value contains characters that could end its line and add another header.
[[nodiscard]] bool valid_http_headers(const Response& response);

}  // namespace zabd::http
