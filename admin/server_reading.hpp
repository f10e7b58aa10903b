// The server's state, as many handlers need it: status of the core and figures of the runtime from the same moment.
#pragma once

#include "admin/ask.hpp"
#include "admin/services.hpp"
#include "server/process.hpp"

namespace zabd::admin {

struct ServerReading {
    core::Status status;
    server::ServerStats figures;
};

inline boost::asio::awaitable<ServerReading> state_of(Services& services) {
    auto query = [](server::QueryContext& context) { return ServerReading{context.core().status(), context.stats()}; };
    auto state = co_await ask(services.queries, std::move(query));
    server::count_descriptors(state.figures);
    co_return state;
}

}  // namespace zabd::admin
