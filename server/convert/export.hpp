// `zabd export`: converts a data directory of zabd for Apache ZooKeeper.
//
// Format    The checkpoint becomes a snapshot, and the log after it a log. A ZooKeeper leader may tell a member to
//           truncate its log, which needs these transactions in the log.
// Effects   opens FROM as a starting server does, which removes a torn tail of its log. The server must be stopped.
//           Creates TO, where version-2 appears in one step, complete and durable.
// Errors    those of recovery; ErrorKind::kBadConfig for a wrong FROM or TO, or one without complete data.
// Bounds    never holds the whole tree or the whole log in memory.
#pragma once

#include "base/hard_state.hpp"
#include "base/ids.hpp"
#include "base/result.hpp"

#include <cstdint>
#include <filesystem>
#include <string>

namespace zabd::core {
class ImportedState;
}

namespace zabd::server {

struct ExportOptions {
    std::filesystem::path from;
    std::filesystem::path log_from{};  // empty: from
    std::filesystem::path to;
};

struct ExportReport {
    Zxid zxid;
    Epoch accepted_epoch = 0;
    Epoch current_epoch = 0;
    Zxid snapshot;
    std::uint64_t nodes = 0;         // in the snapshot
    std::uint64_t sessions = 0;      // in the snapshot
    std::uint64_t transactions = 0;  // in the log
};

Result<ExportReport> export_zookeeper(const ExportOptions& options);
/// For a state that was read from `options.from` in another way. It becomes a snapshot without a log.
Result<ExportReport> export_zookeeper(const ExportOptions& options, const core::ImportedState& state,
                                      const HardState& hard_state);
[[nodiscard]] std::string text_of(const ExportReport& report);

}  // namespace zabd::server
