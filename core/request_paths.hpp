// The operations in a request and their paths, for the audit log and for the statistics of paths.
#pragma once

#include "wire/opcodes.hpp"

#include <boost/container/small_vector.hpp>

#include <cstddef>
#include <string_view>

namespace zabd::core {

struct Operation {
    wire::OpCode op = wire::OpCode::kError;
    std::string_view path;  // borrowed from the request
    std::size_t bytes = 0;  // its share of the request's body
};
using Operations = boost::container::small_vector<Operation, 1>;

/// The request's operation; for a multi, each of its operations. An operation without a path has an empty one. Returns
/// an empty vector if the request is malformed.
[[nodiscard]] Operations operations_of(wire::OpCode op, std::string_view body);

}  // namespace zabd::core
