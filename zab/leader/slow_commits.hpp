// Notices when writes take much longer than usual until a quorum has them on disk, and says whom the leader waited for.
//
// Sampling  one transaction at a time, so this costs next to nothing under load.
// Usual     a slow average. The line comes when the quick average is kTimes as high and above kLeast, and not again for
//           kPause.
// Effects   none. Time is an argument.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"

#include <map>
#include <optional>
#include <string>

namespace zabd::zab {

class SlowCommits {
public:
    static constexpr double kTimes = 10;
    static constexpr double kLeastMs = 20;
    static constexpr Millis kPause{60'000};

    explicit SlowCommits(ServerId self) : self_(self) {}

    void proposed(Instant now, Zxid zxid);
    /// The voter, or this server, has everything up to there on disk.
    void durable(Instant now, ServerId voter, Zxid up_to);
    /// A line for the log, if it is time for one.
    [[nodiscard]] std::optional<std::string> committed(Instant now, Zxid up_to);

private:
    [[nodiscard, gnu::cold]] std::string line(Millis took) const;

    ServerId self_;
    struct Sample {
        Zxid zxid;
        Instant proposed_at{};
        std::map<ServerId, Millis> took;  // by those that have it on disk
    };
    std::optional<Sample> sample_;
    std::optional<double> usual_ms_;
    double lately_ms_ = 0;
    std::optional<Instant> quiet_until_;
};

}  // namespace zabd::zab
