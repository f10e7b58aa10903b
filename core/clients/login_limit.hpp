// Limits how fast an address can guess passwords.
//
// Rules     A minute begins with an address's first failed login. After `failures_max` failures, none of its logins is
//           checked for the rest of that minute. A success resets nothing, because an attacker with one account could
//           otherwise guess the other passwords indefinitely.
// Bounds    kAddressesMax addresses. Beyond that the oldest is forgotten.
#pragma once

#include "base/time.hpp"

#include <cstddef>
#include <deque>
#include <map>
#include <string>

namespace zabd::core {

class LoginLimit {
public:
    static constexpr Millis kWindow{60'000};
    static constexpr std::size_t kAddressesMax = 10'000;

    /// 0: no limit.
    explicit LoginLimit(std::size_t failures_max) : failures_max_(failures_max) {}

    void failed(const std::string& address, Instant now);
    [[nodiscard]] bool reached(const std::string& address, Instant now) const;

private:
    struct Failures {
        Instant until;
        std::size_t count = 0;
    };

    std::size_t failures_max_;
    std::map<std::string, Failures> failures_;
    std::deque<std::string> addresses_;  // of failures_, oldest first
};

}  // namespace zabd::core
