// The description of a request that is kept until its reply, so that an error's text can name it.
#pragma once

#include "client/types.hpp"
#include "wire/opcodes.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

namespace zabd::client {

class Engine;

struct RequestDescription {
    wire::OpCode op{};
    std::string path{};                                              // includes the chroot
    std::vector<std::pair<wire::OpCode, std::string>> operations{};  // of a multi only
    Millis timeout{};
};

/// The text of a Failure: "get /no/such: no such node", or for kCreateSession "no session with db1:2181 in 30 s:
/// Connection refused". For a multi it names the operation that failed. `engine` is nullptr if the client no longer
/// exists.
[[nodiscard]] std::string text_of(const RequestDescription& asked, const Engine* engine, std::error_code error,
                                  std::optional<std::size_t> failed_operation = std::nullopt);

}  // namespace zabd::client
