// The plain client port of the new process in a hot restart. It listens where the new process's configuration says.
//
// Where the predecessor listened too, its socket stays, and no client that connects meanwhile is refused. For other
// addresses new sockets are opened. The predecessor's sockets are not harmed before claim(), unless the secure port
// needs their number. Either way the predecessor can resume.
#pragma once

#include "base/result.hpp"
#include "config/config.hpp"
#include "net/listening_sockets.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace zabd::server::hot_restart {

class InheritedPort {
public:
    /// `config` must outlive the object. Looks up a host name.
    static Result<InheritedPort> open(const config::Config& config, net::ListeningSockets inherited);

    /// 0: there is no plain port.
    [[nodiscard]] std::uint16_t number() const { return number_; }
    /// Whether a connection of the predecessor may stay: the new configuration still listens on its local address, on
    /// whichever port.
    [[nodiscard]] bool admits(const Descriptor& connection) const;
    /// The sockets to listen with. Call it once. After an error the predecessor's sockets still listen.
    Result<net::ListeningSockets> claim();

private:
    explicit InheritedPort(const config::Config& config) : config_(&config) {}
    Result<void> open_missing();

    const config::Config* config_;
    std::vector<std::string> addresses_;  // in numbers
    std::uint16_t number_ = 0;
    net::ListeningSockets listening_;    // one for each address. Before open_missing(), some have another port number
    net::ListeningSockets conflicting_;  // the predecessor's with the right number but another address
};

}  // namespace zabd::server::hot_restart
