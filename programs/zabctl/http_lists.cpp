#include "programs/zabctl/http_lists.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace zabd::zabctl {
namespace {

std::string scalar_text(const Json& value) { return value.is_string() ? value.get<std::string>() : value.dump(); }

std::string cell_text(const Json& value, Cell cell) {
    if (value.empty()) return "-";
    if (cell != Cell::kPlain && value.is_number()) {
        const auto time = clock_text(value.get<std::int64_t>());
        return cell == Cell::kTime ? time : time.substr(0, time.rfind(' '));
    }
    if (!value.is_array()) return scalar_text(value);
    std::string text;
    for (const auto& element : value) text += (text.empty() ? "" : ",") + scalar_text(element);
    return text;
}

}  // namespace

boost::asio::awaitable<Json> get_from_all_members(HttpEndpoint endpoint, std::string target, std::string more) {
    const auto of_all = fmt::format("{}{}servers=all{}", target, target.contains('?') ? '&' : '?', more);
    try {
        co_return co_await http_get(endpoint, of_all);
    } catch (const Unavailable&) {  // NOLINT(bugprone-empty-catch): a handler cannot await
    }
    const auto own_copy = of_all + "&linearizable=false";
    auto answer = co_await http_get(endpoint, own_copy);
    answer["stale"] = true;
    co_return answer;
}

void report_missing(const Output& output, const Json& answer) {
    if (answer.contains("stale"))
        output.message("zabctl: warning: the server has no quorum or lags behind, so this may be stale");
    for (const auto& member : answer.value("missing", Json::array())) {
        output.message(fmt::format("zabctl: warning: the clients of server {} are missing: {}",
                                   scalar_text(member.at("server")), scalar_text(member.at("reason"))));
    }
}

void report_truncated(const Output& output, const Json& answer, const char* list, std::string_view hint) {
    const auto total = answer.value("total", Json());
    if (!total.is_number() || total.get<std::size_t>() <= answer.at(list).size()) return;
    output.message(fmt::format("zabctl: {} of {} {} are shown; {}", answer.at(list).size(), total.dump(), list, hint));
}

std::string json_table(const Json& objects, std::vector<Column> columns) {
    std::erase_if(columns, [&](const Column& column) {
        return std::none_of(objects.begin(), objects.end(), [&](const Json& one) { return one.contains(column.name); });
    });
    std::vector<std::vector<std::string>> rows(1);
    for (const auto& column : columns) rows.front().emplace_back(column.title);
    for (const auto& object : objects) {
        auto& row = rows.emplace_back();
        for (const auto& [name, title, cell] : columns)
            row.push_back(line_for_terminal(cell_text(object.value(name, Json()), cell)));
    }
    return table_text(std::move(rows));
}

}  // namespace zabd::zabctl
