// Fetches lists of JSON objects for all members from the HTTP endpoint, and formats them as tables.
#pragma once

#include "programs/zabctl/http_client.hpp"
#include "programs/zabctl/output.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::zabctl {

/// Calls http_get() with servers=all and the parameters in `more`, each of which begins with &. An operator
/// needs these lists without a quorum too: the answer then has "stale": true.
boost::asio::awaitable<Json> get_from_all_members(HttpEndpoint endpoint, std::string target, std::string more = {});

/// Names the members that have not contributed to the answer, and warns if it is stale.
void report_missing(const Output& output, const Json& answer);
/// Prints a notice if the response's "total" exceeds the size of its array `list`.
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
