// The figures for monitoring, defined once for the word mntr, /commands/monitor and /metrics.
//
// Names     ZooKeeper's, without the prefix "zk_" that mntr adds. Figures that only zabd has begin with "zabd_".
// Pure      The figures depend only on the arguments.
#pragma once

#include "server/monitor/four_letter_words.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace zabd::server {

struct Figure {
    std::string name;
    std::variant<std::int64_t, std::uint64_t, double, std::string> value;
};

/// `voters`: the number of voters in the ensemble. Averages have at most four decimals.
[[nodiscard]] std::vector<Figure> monitor_figures(const core::Status& status, const ServerFigures& figures,
                                                  std::size_t voters);

/// A summary in ZooKeeper's sense: count, sum, minimum, maximum and average. Times in ms.
struct MonitorSummary {
    std::string_view name;
    Summary values;
    std::string_view help;
};
/// All summaries except fsynctime, which is measured in finer units. monitor_figures() contains them too, as avg_NAME,
/// min_NAME, max_NAME, cnt_NAME and sum_NAME.
[[nodiscard]] std::vector<MonitorSummary> monitor_summaries(const core::Status& status, const ServerFigures& figures);

/// "leader", "standalone", ...
[[nodiscard]] std::string_view state_name(core::ServerState state);
/// The short name that cons shows for a client's last operation, such as "GETD". "NA": the operation has none.
[[nodiscard]] std::string_view operation_name(wire::OpCode operation);
/// sum / count, rounded to four decimals. 0 if `count` is 0.
[[nodiscard]] double average(std::uint64_t sum, std::uint64_t count);
/// An average as text, with at least one decimal: "0.0", "11.4", "0.3333".
[[nodiscard]] std::string decimal(double average);

}  // namespace zabd::server
