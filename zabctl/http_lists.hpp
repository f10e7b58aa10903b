// Lists of JSON objects, as the HTTP endpoint gives them: asks for those of all members, and shows them as tables.
#pragma once

#include "zabctl/http_client.hpp"
#include "zabctl/output.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::zabctl {

/// http_get() with servers=all, or without it if the server refuses that.
/// `more`: further parameters, each after &, which such an older server does not get either.
boost::asio::awaitable<Json> get_from_all_members(HttpEndpoint endpoint, std::string target, std::string more = {});

/// Names the members that have not contributed to the answer.
void report_missing(const Output& output, const Json& answer);
/// Says so if the answer's "total" exceeds the size of its member `list`.
void report_truncated(const Output& output, const Json& answer, const char* list, std::string_view hint);

enum class Cell : std::uint8_t { kPlain, kTime, kTimeWithoutZone };  // times are ms since 1970

struct Column {
    const char* name = nullptr;  // of the member
    const char* title = nullptr;
    Cell cell = Cell::kPlain;
};

/// A row for each object. Leaves out the columns that no object has. null and an empty array are "-".
[[nodiscard]] std::string json_table(const Json& objects, std::vector<Column> columns);

}  // namespace zabd::zabctl
