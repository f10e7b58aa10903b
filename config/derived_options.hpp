// Completes the modules' options in Config with what follows from several keys or from the machine.
#pragma once

#include "config/budgets.hpp"
#include "config/config.hpp"
#include "core/options.hpp"
#include "net/client_server.hpp"
#include "net/tls/endpoint.hpp"

namespace zabd::config {

/// `start`: wall-clock time at which the server started.
[[nodiscard]] core::Options core_options(const Config& config, WallTime start);
void share_memory(const MemoryBudget& budget, core::Options& options);
[[nodiscard]] std::size_t io_threads(const Config& config, unsigned cpus);
[[nodiscard]] net::ServerOptions net_options(const Config& config);
[[nodiscard]] tls::EndpointOptions client_tls_options(const Config& config, const DescriptorBudget& budget,
                                                      unsigned cpus);
[[nodiscard]] tls::EndpointOptions endpoint_options(const tls::Options& tls, std::uint32_t ticket_seconds = 0);

}  // namespace zabd::config
