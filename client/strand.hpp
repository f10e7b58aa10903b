// The strand on which a client does its work.
//
// Why       Asio copies an executor several times for each operation. A strand of any_io_executor is too large for
//           another any_io_executor to hold without an allocation, but a strand of an io_context is not.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/io_context.hpp>

namespace zabd::client {

/// Promises that only one thread runs the context. Its executor then is its own strand.
void declare_single_threaded(boost::asio::io_context& context);

[[nodiscard]] boost::asio::any_io_executor strand_of(const boost::asio::any_io_executor& executor);
/// The executor from which strand_of() has made `strand`. Any other executor is returned as it is.
[[nodiscard]] boost::asio::any_io_executor outside_of(const boost::asio::any_io_executor& strand);

}  // namespace zabd::client
