#include "programs/zabctl/command.hpp"
#include "programs/zabctl/http_client.hpp"
#include "programs/zabctl/http_lists.hpp"
#include "programs/zabctl/reply_text.hpp"

#include <fmt/format.h>

#include <utility>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;

constexpr int kRows = 10;

class Top : public Command {
    std::string at_;
    std::string http_;

    void declare(CLI::App& app) override {
        app.add_option("--at", at_,
                       "Show the metrics history at this time: 15:00 or 2026-11-23T15:00, in the server's time zone")
            ->type_name("TIME");
        http_option(app, http_);
    }

    asio::awaitable<void> run(Context& context) override {
        const auto endpoint = co_await http_endpoint(context, http_);
        const auto at_query = at_.empty() ? std::string() : "&at=" + url_escaped(at_);
        const auto read = [&](std::string target) { return http_get(endpoint, std::move(target)); };
        // The metrics history has a row per second for the last hour, and a row per minute for the last month.
        auto history = co_await read(fmt::format("/api/v1/history?seconds={}{}", kRows, at_query));
        if (history["rows"].empty())
            history = co_await read(fmt::format("/api/v1/history?minutes={}{}", kRows, at_query));
        auto asking_slow =
            get_from_all_members(endpoint, fmt::format("/api/v1/slow-requests?limit={}{}", kRows, at_query),
                                 "&since_ms=" + history["from_ms"].dump());
        const auto slow = co_await std::move(asking_slow);
        auto value = Json{{"figures", samples(history)}, {"slow_requests", Json::array()}};
        for (const auto& request : slow["requests"])
            if (request["at_ms"] >= history["from_ms"]) value["slow_requests"].push_back(request);
        if (!at_.empty()) {
            const auto until_ms = history["from_ms"].get<std::int64_t>() +
                                  history["interval_ms"].get<std::int64_t>() * std::ssize(history["rows"]);
            context.output.message("zabctl: the metrics end at " + clock_text(until_ms));
        }
        // A server of 0.6.0 would ignore the time.
        auto busiest = Json::object();
        if (at_.empty()) {
            auto asking = get_from_all_members(endpoint, fmt::format("/api/v1/top?by=bytes&limit={}", kRows));
            busiest = co_await std::move(asking);
            value["paths"] = busiest["paths"];
        }
        if (busiest.contains("total")) value["paths_total"] = busiest["total"];
        if (slow.contains("total")) value["slow_requests_total"] = slow["total"];
        if (slow.contains("missing")) value["missing"] = slow["missing"];
        if (busiest.contains("missing")) value["missing"] = busiest["missing"];
        context.output.show(value, text_of(value));
        report_truncated(context.output, slow, "requests", "these are the latest slow ones");
        report_truncated(context.output, busiest, "paths", "the busiest come first");
        report_missing(context.output, value);
    }

    /// Returns an object for each row that has values.
    static Json samples(const Json& history) {
        auto samples = Json::array();
        auto at = history["from_ms"].get<std::int64_t>();
        for (const auto& row : history["rows"]) {
            Json one{{"at_ms", at}};
            for (std::size_t column = 0; column < row.size(); ++column)
                one[history["columns"][column].get<std::string>()] = row[column];
            if (!row.front().is_null()) samples.push_back(std::move(one));
            at += history["interval_ms"].get<std::int64_t>();
        }
        return samples;
    }

    static std::string text_of(const Json& value) {
        if (value["figures"].empty()) return "no metrics for this time";
        auto text = json_table(value["figures"], {{"at_ms", "TIME", Cell::kTimeWithoutZone},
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
            text += "\n\n" + json_table(value["slow_requests"], {{"at_ms", "SLOW REQUEST", Cell::kTimeWithoutZone},
                                                                 {"server", "SERVER"},
                                                                 {"session", "SESSION"},
                                                                 {"detail", "DETAIL"}});
        if (value.contains("paths") && !value["paths"].empty())
            text +=
                "\n\n" +
                json_table(value["paths"],
                           {{"path", "BUSIEST NODE"}, {"reads", "READS"}, {"writes", "WRITES"}, {"bytes", "BYTES"}});
        return text;
    }
};

}  // namespace

CommandEntry top_command() {
    return entry<Top>("top", "Shows the load metrics, slow requests and busiest nodes of a zabd server");
}

}  // namespace zabd::zabctl
