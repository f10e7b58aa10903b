// `bench`: a light load to check an ensemble. Each session has one request in flight.
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/concurrently.hpp"
#include "recipes/paths.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <random>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;
using Clock = std::chrono::steady_clock;
using Micros = std::chrono::microseconds;

struct Latencies {
    std::string name;
    std::vector<Micros> all;  // 8 bytes per operation, so a minute of load fits in memory

    [[nodiscard]] Micros quantile(double q) const {
        return all.empty() ? Micros{} : all[static_cast<std::size_t>(q * static_cast<double>(all.size() - 1))];
    }
};

constexpr std::array kQuantiles{0.5, 0.9, 0.99, 0.999, 1.0};
constexpr std::array kQuantileNames{"p50_us", "p90_us", "p99_us", "p999_us", "max_us"};

class Bench : public Command {
    std::size_t clients_ = 8;
    double seconds_ = 5;
    unsigned write_percent_ = 20;
    std::size_t data_bytes_ = 100;
    std::string path_ = "/";
    Latencies reads_{"read", {}};
    Latencies writes_{"write", {}};

    void declare(CLI::App& app) override {
        app.add_option("--clients", clients_, "Number of sessions, at most 1000")
            ->type_name("N")
            ->check(from_to(1, 1000))
            ->capture_default_str();
        app.add_option("--seconds", seconds_, "Duration: 30s, 2m, or a number of seconds")
            ->transform(time_in_seconds())
            ->check(above_zero())
            ->type_name(kTimeType)
            ->capture_default_str();
        app.add_option("--write-percent", write_percent_, "Percentage of writes; the other operations are reads")
            ->type_name("N")
            ->check(from_to(0, 100))
            ->capture_default_str();
        app.add_option("--size", data_bytes_, "Data size of each node in bytes, at most 1000000")
            ->type_name("N")
            ->check(from_to(0, 1'000'000))
            ->capture_default_str();
        optional_path_argument(app, path_)->description("Parent of the ephemeral nodes, one per session (default: /)");
    }

    asio::awaitable<void> run(Context& context) override {
        require_valid_path(path_);
        co_await context.client();  // reports early why there is no connection
        const auto begin = Clock::now();
        const auto end = begin + std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(seconds_));
        std::vector<asio::awaitable<void>> sessions;
        sessions.reserve(clients_);
        for (std::size_t i = 0; i < clients_; ++i) sessions.push_back(load(context, end));
        co_await all(std::move(sessions));
        report(context.output, std::chrono::duration<double>(Clock::now() - begin).count());
    }

    asio::awaitable<void> load(Context& context, Clock::time_point end) {
        auto of_client = context.client_options();
        of_client.prefer_near = false;  // the load is meant for all servers
        auto client = co_await client::Client::connect(context.settings.server, of_client);
        for (const auto& [scheme, credentials] : context.settings.identities) {
            co_await at(scheme, client.add_auth(scheme, credentials));
        }
        client::CreateOptions ephemeral;
        ephemeral.mode = client::CreateMode::kEphemeralSequential;
        const std::string data(data_bytes_, 'x');
        const auto prefix = recipes::child_of(path_, "zabctl-bench-");
        const auto node = co_await at(prefix, client.create(prefix, data, ephemeral));
        std::minstd_rand random{std::random_device{}()};
        std::uniform_int_distribution<unsigned> percent(0, 99);
        while (Clock::now() < end) {
            const bool write = percent(random) < write_percent_;
            const auto asked = Clock::now();
            if (write) {
                co_await at(node.path, client.set(node.path, data));
            } else {
                co_await at(node.path, client.get(node.path));
            }
            (write ? writes_ : reads_).all.push_back(std::chrono::duration_cast<Micros>(Clock::now() - asked));
        }
        co_await client.close();
    }

    void report(const Output& output, double seconds) {
        Json value{{"clients", clients_}, {"seconds", seconds}};
        std::vector<std::vector<std::string>> rows{
            {"OPERATION", "COUNT", "OPS/S", "P50 us", "P90 us", "P99 us", "P99.9 us", "MAX us"}};
        for (auto* latencies : {&reads_, &writes_}) {
            auto& all = latencies->all;
            std::sort(all.begin(), all.end());
            const auto rate = static_cast<double>(all.size()) / seconds;
            Json one{{"count", all.size()}, {"ops_per_second", rate}};
            std::vector<std::string> row{latencies->name, std::to_string(all.size()), fmt::format("{:.0f}", rate)};
            for (std::size_t i = 0; i < kQuantiles.size(); ++i) {
                const auto latency = latencies->quantile(kQuantiles[i]).count();
                one[kQuantileNames[i]] = latency;
                row.push_back(std::to_string(latency));
            }
            value[latencies->name] = std::move(one);
            rows.push_back(std::move(row));
        }
        output.show(value, table_text(rows));
    }
};

}  // namespace

CommandFamily bench_commands() {
    return {"Load",
            {
                top_command(),
                entry<Bench>("bench", "Runs a light benchmark and prints throughput and latencies"),
            }};
}

}  // namespace zabd::zabctl
