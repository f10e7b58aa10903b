// What a leader knows about one of its learners, for monitoring and for the checks before a reconfig.
#pragma once

#include "base/ids.hpp"
#include "base/summary.hpp"
#include "base/time.hpp"

#include <string_view>

namespace zabd::zab {

/// Follows a server's name.
inline constexpr std::string_view kHasReplacedData =
    "is a ZooKeeper server with data from before the restore or recovery, which it would lose by joining. Stop it, "
    "move its version-2 aside, and start it again";

struct LearnerStatus {
    ServerId server{};
    bool observes = false;
    bool up_to_date = false;     // synchronised
    Zxid acked{};                // durable in its log. Observers do not report this: last one sent
    bool multi_address = false;  // it accepts lines with several addresses; assumed of ZooKeeper
    Millis lag{0};
    LinkId link{};
    bool checks_lines = false;  // see wire::LearnerInfo
    bool can_be_asked = false;  // to check its line, now
    bool votes = false;
    bool disk_full = false;
    Summary ack_ms{};   // of one proposal at a time, from sending it
    Summary backlog{};  // records that it had not acknowledged then
};

}  // namespace zabd::zab
