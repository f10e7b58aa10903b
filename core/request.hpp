// A client's request.
#pragma once

#include "base/time.hpp"
#include "wire/opcodes.hpp"
#include "wire/requests.hpp"

#include <boost/container/small_vector.hpp>

#include <cstddef>
#include <optional>
#include <string_view>

namespace zabd::core {

/// Taken apart. Borrows from its frame.
struct Request {
    wire::RequestHeader header;
    std::string_view body;
    std::string_view frame;  // header and body
    Instant since{};         // when it arrived
};

/// nullopt: the frame is too short for a header.
[[nodiscard]] std::optional<Request> parse_request(std::string_view frame, Instant since);
[[nodiscard]] bool is_ping(std::string_view frame);
/// Empty for a request that no client wrote, such as the one that opens a session.
[[nodiscard]] std::string_view body_of(std::string_view frame);

/// One operation of a request, for the audit log, tenants' limits and the load statistics.
struct Operation {
    wire::OpCode op = wire::OpCode::kError;
    std::string_view path;  // borrowed from the request
    std::size_t bytes = 0;  // its part of the request's body
};
using Operations = boost::container::small_vector<Operation, 1>;

/// The request's operation; for a multi, each of its operations. An operation without a path has an empty one. Returns
/// an empty vector if the request is malformed.
[[nodiscard]] Operations operations_of(wire::OpCode op, std::string_view body);

}  // namespace zabd::core
