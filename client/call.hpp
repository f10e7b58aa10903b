// A caller's request, as the parts of the client know it while it waits.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <system_error>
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

}  // namespace zabd::client
