// The HTTP ports of a server, with their limits: the endpoint, that of teams, and the two of the metrics provider.
// Each has its own share of connections, so that no caller of another port can shut operators out.
//
// Threads   Construct and open() before the admin thread starts, and use the rest on that thread.
#pragma once

#include "config/listeners.hpp"
#include "net/http/http.hpp"
#include "net/spare_descriptors.hpp"
#include "net/timer.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace zabd::admin {

class Ports {
public:
    using Kind = config::Listener::Kind;
    struct Handlers {
        http::Handler endpoint;
        http::Handler teams;
        http::Handler metrics;
    };

    /// The references must outlive the object.
    Ports(boost::asio::io_context& io, const config::Config& config, std::shared_ptr<net::SpareDescriptors> spare,
          tls::IsRevoked is_revoked);

    /// Binds the configured ports, except those that are `inherited`, which are paused. See Admin::open() for errors.
    Result<void> open(const Handlers& handlers, std::vector<net::HandedPort> inherited);
    /// Null: it is not open.
    [[nodiscard]] const http::Server* find(Kind kind) const;
    /// Of the endpoint.
    [[nodiscard]] http::Capacity& capacity() const { return *endpoint_options_.capacity; }

    /// At the endpoint and the teams' port. Thread-safe.
    [[nodiscard]] std::size_t in_use(http::Capacity::Use use) const {
        return capacity().in_use(use) + team_options_.capacity->in_use(use);
    }

    /// See http::Server. `drained` is not called after resume() or stop().
    void pause(const std::function<void()>& drained);
    void resume();
    std::vector<net::HandedPort> stop();

private:
    struct Port {
        std::string name;
        std::unique_ptr<http::Server> server;
    };
    Result<void> open_one(const config::Listener& listener, const Handlers& handlers,
                          std::vector<net::HandedPort>& inherited);

    boost::asio::io_context& io_;
    const config::Config& config_;
    const tls::IsRevoked is_revoked_;
    http::Options endpoint_options_;
    http::Options team_options_;
    std::map<Kind, Port> ports_;
    net::Timer timer_;
};

void log_failure(std::string_view why);

}  // namespace zabd::admin
