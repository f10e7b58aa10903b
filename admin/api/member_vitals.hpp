// What /api/v1/ensemble shows of a member besides its health record: memory, disk, recent delays, its last backup, and
// when it last heard the other members. ZooKeeper reports none of it.
//
// Time      Each time is by the clock of the member that reports it.
#pragma once

#include "admin/member_queries.hpp"
#include "admin/services.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace zabd::admin {

struct Vitals {
    static constexpr std::int64_t kUnknown = -1;
    struct Space {
        std::int64_t used_bytes = 0;
        std::int64_t max_bytes = kUnknown;

        static void fields(auto& self, auto&& visit) { visit(self.used_bytes, self.max_bytes); }
    };
    struct Heard {
        std::int64_t server = 0;
        std::int64_t at_ms = 0;

        static void fields(auto& self, auto&& visit) { visit(self.server, self.at_ms); }
    };

    Space memory;
    Space tree;
    Space disk;  // the fuller one of dataDir and dataLogDir
    std::int64_t fsync_us = kUnknown;
    std::int64_t latency_us = kUnknown;
    std::int64_t backup_at_ms = kUnknown;
    std::vector<Heard> heard;

    static void fields(auto& self, auto&& visit) {
        visit(self.memory, self.tree, self.disk, self.fsync_us, self.latency_us, self.backup_at_ms, self.heard);
    }
};
using MemberVitals = std::map<ServerId, Vitals>;

struct VitalsRequest {
    static constexpr Topic kTopic = Topic::kVitals;
    using Answer = Vitals;

    static void fields(auto&, auto&& visit) { visit(); }
};

struct UnfinishedBackupRequest {
    static constexpr Topic kTopic = Topic::kUnfinishedBackup;
    struct Answer {
        std::int64_t begun_ms = 0;  // of the last backup, if it has failed or still runs; else 0

        static void fields(auto& self, auto&& visit) { visit(self.begun_ms); }
    };

    static void fields(auto&, auto&& visit) { visit(); }
};

/// `services` must outlive the coroutine.
[[nodiscard]] boost::asio::awaitable<Vitals> own_vitals(Services& services);
[[nodiscard]] boost::asio::awaitable<UnfinishedBackupRequest::Answer> own_unfinished_backup(Services& services);

/// Null if the member has reported none.
[[nodiscard]] nlohmann::json vitals_json(const MemberVitals& all, ServerId member);
/// When any of `all` last heard the member. nullopt: none has since its own start.
[[nodiscard]] std::optional<std::int64_t> last_heard_ms(const MemberVitals& all, ServerId member);
/// One warning for all slow disks; nullopt: there is none.
[[nodiscard]] std::optional<std::string> slow_disk_warning(const MemberVitals& all);

}  // namespace zabd::admin
