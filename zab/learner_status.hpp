// What a leader knows about one of its learners, for monitoring and for the checks before a reconfig.
#pragma once

#include "base/ids.hpp"
#include "base/summary.hpp"
#include "base/time.hpp"

namespace zabd::zab {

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
