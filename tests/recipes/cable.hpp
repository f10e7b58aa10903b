// The network between a client and one of the servers, which can be cut and mended. It can also refuse requests, as a
// server would that has no quorum or too much to do.
//
//     Cable cable(context);
//     Client client(context.get_executor(), site.connection_string_at(cable.address()));
//     cable.cut();              // connections end, and new ones lead nowhere
//
// Threads   the executor's.
#pragma once

#include "wire/error_codes.hpp"
#include "wire/opcodes.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <memory>
#include <string>
#include <vector>

namespace zabd::recipes::tests {

class Cable {
public:
    /// To the first server of ZABD_CONNECT, from a free port of this host.
    explicit Cable(boost::asio::any_io_executor executor);
    ~Cable();

    /// "127.0.0.1:port".
    [[nodiscard]] std::string address() const;
    void cut();
    void mend();
    /// Answers the next `times` requests of this kind with the error.
    void refuse(wire::OpCode op, wire::ErrorCode error, int times);
    /// How many of these are still to come.
    [[nodiscard]] int refusals_left() const;

    enum class Fault : std::uint8_t { kLoseRequest, kLoseReply, kRefuseByAcl };
    /// Strikes one request, counted from 1 among the next ones that the fault applies to. A loss ends the connection.
    void strike(int request, Fault fault);
    [[nodiscard]] bool has_struck() const;

private:
    struct State;
    std::shared_ptr<State> state_;
};

}  // namespace zabd::recipes::tests
