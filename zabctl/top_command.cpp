#include "zabctl/answer_text.hpp"
#include "zabctl/command.hpp"
#include "zabctl/http_get.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <utility>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;

constexpr int kRows = 10;

std::string clock_text(const Json& ms) {
    return fmt::format("{:%Y-%m-%d %H:%M:%S}", local_time(ms.get<std::int64_t>()));
}

std::string cell(const Json& value) {
    if (value.is_null()) return "-";
    return value.is_string() ? value.get<std::string>() : value.dump();
}

class Top : public Command {
    std::string at_;
    std::string http_;

    void declare(CLI::App& app) override {
        app.add_option("--at", at_, "Show a past time: 15:00 or 2026-11-23T15:00, in the server's time zone")
            ->type_name("TIME");
        http_option(app, http_);
    }

    asio::awaitable<void> run(Context& context) override {
        const auto endpoint = http_endpoint(context.settings, http_);
        const auto moment = at_.empty() ? std::string() : "&at=" + url_escaped(at_);
        const auto read = [&](std::string target) { return http_get(endpoint, std::move(target)); };
        // The seconds of the last hour, or else the minutes of the last month.
        auto history = co_await read(fmt::format("/api/v1/history?seconds={}{}", kRows, moment));
        if (history["rows"].empty())
            history = co_await read(fmt::format("/api/v1/history?minutes={}{}", kRows, moment));
        const auto slow = co_await read(fmt::format("/api/v1/slow-requests?limit={}{}", kRows, moment));
        auto value = Json{{"figures", figures(history)}, {"slow_requests", Json::array()}};
        for (const auto& request : slow["requests"])
            if (request["at_ms"] >= history["from_ms"]) value["slow_requests"].push_back(request);
        if (!at_.empty()) {
            const auto until_ms = history["from_ms"].get<std::int64_t>() +
                                  history["interval_ms"].get<std::int64_t>() * std::ssize(history["rows"]);
            context.output.message(
                fmt::format("zabctl: the figures end at {:%Y-%m-%d %H:%M:%S %Z}", local_time(until_ms)));
        }
        // The busiest paths are known of the present only.
        if (at_.empty()) value["paths"] = (co_await read(fmt::format("/api/v1/top?by=bytes&limit={}", kRows)))["paths"];
        context.output.show(value, text_of(value));
    }

    /// An object for each row that has figures.
    static Json figures(const Json& history) {
        auto figures = Json::array();
        auto at = history["from_ms"].get<std::int64_t>();
        for (const auto& row : history["rows"]) {
            Json one{{"at_ms", at}};
            for (std::size_t column = 0; column < row.size(); ++column)
                one[history["columns"][column].get<std::string>()] = row[column];
            if (!row.front().is_null()) figures.push_back(std::move(one));
            at += history["interval_ms"].get<std::int64_t>();
        }
        return figures;
    }

    static std::string text_of(const Json& value) {
        if (value["figures"].empty()) return "no figures of this time";
        auto text = table(value["figures"], {{"at_ms", "TIME"},
                                             {"ops", "OPS/S"},
                                             {"zxid_rate", "WRITES/S"},
                                             {"latency_avg_ms", "LATENCY ms"},
                                             {"latency_max_ms", "MAX ms"},
                                             {"sync_avg_us", "FSYNC us"},
                                             {"sync_max_us", "MAX us"},
                                             {"outstanding", "QUEUED"},
                                             {"connections", "CONNECTIONS"},
                                             {"sessions", "SESSIONS"},
                                             {"nodes", "NODES"},
                                             {"watches", "WATCHES"}});
        if (!value["slow_requests"].empty())
            text += "\n\n" + table(value["slow_requests"],
                                   {{"at_ms", "SLOW REQUEST"}, {"session", "SESSION"}, {"detail", "DETAIL"}});
        if (value.contains("paths") && !value["paths"].empty())
            text += "\n\n" +
                    table(value["paths"],
                          {{"path", "BUSIEST NODE"}, {"reads", "READS"}, {"writes", "WRITES"}, {"bytes", "BYTES"}});
        return text;
    }

    struct Column {
        const char* name;
        const char* title;
    };
    static std::string table(const Json& objects, const std::vector<Column>& columns) {
        std::vector<std::vector<std::string>> rows(1);
        for (const auto& column : columns) rows.front().emplace_back(column.title);
        for (const auto& object : objects) {
            auto& row = rows.emplace_back();
            for (const auto& [name, title] : columns) {
                const auto& value = object.at(name);
                row.push_back(
                    for_terminal(name == columns.front().name && value.is_number() ? clock_text(value) : cell(value)));
            }
        }
        return table_text(rows);
    }
};

}  // namespace

CommandEntry top_command() { return entry<Top>("top", "Shows how busy a zabd server is, or was at a past time"); }

}  // namespace zabd::zabctl
