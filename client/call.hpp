// The completion interface of a pending request.
#pragma once

#include "base/time.hpp"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

namespace zabd::client {

/// Receiver of the reply to a request.
class Call {
public:
    virtual ~Call() = default;
    /// Called exactly once. `body` is the reply without its header, and valid only during the call.
    virtual void finish(std::error_code error, std::string_view body) = 0;
};

using Calls = std::vector<std::unique_ptr<Call>>;

/// Identifies a request. Numbers rise in the order in which requests are submitted; 0: none.
using RequestNumber = std::uint64_t;

// For lists of entries that have a `call`, a `number` and a `deadline`. An entry without a call was completed before.

/// Appends the numbers of the calls whose deadline has come to `late`. Returns the first deadline of the others.
[[nodiscard]] Instant find_late_in(const auto& entries, Instant now, std::vector<RequestNumber>& late) {
    auto first = Instant::max();
    for (const auto& entry : entries) {
        if (!entry.call) continue;
        if (entry.deadline <= now) {
            late.push_back(entry.number);
        } else {
            first = std::min(first, entry.deadline);
        }
    }
    return first;
}

/// Moves the calls out of the entries, which stay in the list.
[[nodiscard]] Calls take_calls_of(auto& entries) {
    Calls calls;
    for (auto& entry : entries)
        if (entry.call) calls.push_back(std::move(entry.call));
    return calls;
}

}  // namespace zabd::client
