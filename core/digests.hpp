// The tree's digest over time: samples for members to compare, and the check against a ZooKeeper leader's.
#pragma once

#include "base/ids.hpp"
#include "core/outputs.hpp"
#include "core/status.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string_view>

namespace zabd::core {

class Digests {
public:
    /// After each transaction that has fitted the tree exactly.
    void sample(DigestSample now) {
        constexpr std::size_t kSamplesMax = 1024;
        constexpr Counter kInterval = 128;
        if (now.zxid.counter() % kInterval != 0) return;
        samples_.push_back(now);
        if (samples_.size() > kSamplesMax) samples_.pop_front();
    }
    /// With the digest that a ZooKeeper leader has sent in `txn`, if there is one. A mismatch is counted, and reported
    /// once. It is no reason to stop: ZooKeeper's own servers only count it too.
    void compare(DigestSample now, std::string_view txn, Outputs& out);
    void forget_samples() { samples_.clear(); }

    [[nodiscard]] const std::deque<DigestSample>& samples() const { return samples_; }
    [[nodiscard]] std::uint64_t compared() const { return compared_; }
    [[nodiscard]] std::uint64_t mismatches() const { return mismatches_; }

private:
    std::deque<DigestSample> samples_;
    std::uint64_t compared_ = 0;
    std::uint64_t mismatches_ = 0;
};

}  // namespace zabd::core
