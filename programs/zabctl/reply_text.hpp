// Formats the replies of servers as JSON and as text. The text has the format of zkCli.sh.
//
// Format    In JSON, zxids and session ids are strings ("0x10f"), because many JSON parsers lose digits of 64-bit
//           numbers. Times are milliseconds since 1970. Data that is not UTF-8 is in "data_base64" instead of "data".
#pragma once

#include "client/types.hpp"

#include <nlohmann/json.hpp>

#include <cstdint>
#include <ctime>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::zabctl {

using Json = nlohmann::ordered_json;  // keeps the order of members

[[nodiscard]] Json json_of(const client::Stat& stat);
[[nodiscard]] Json json_of(const client::AclList& acl);
[[nodiscard]] Json json_of(const client::Event& event);
/// Adds "data" or "data_base64".
void put_data(Json& object, std::string_view data);

/// Converts milliseconds since 1970.
[[nodiscard]] std::tm local_time(std::int64_t ms);
/// "2026-11-23 15:00:30 CET".
[[nodiscard]] std::string clock_text(std::int64_t ms);

[[nodiscard]] std::string text_of(const client::Stat& stat);               // several lines, without a final newline
[[nodiscard]] std::string text_of(const client::AclList& acl);             // the same
[[nodiscard]] std::string text_of(const client::Event& event);             // one line
[[nodiscard]] std::string text_of(const std::vector<std::string>& names);  // "[a, b]"

}  // namespace zabd::zabctl
