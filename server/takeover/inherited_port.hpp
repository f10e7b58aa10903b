// The plain client port of a process that takes over: what listens is what its own configuration says.
//
// If that is what the predecessor had, its socket stays, and no client that connects meanwhile is refused. Otherwise a
// new socket is opened. The predecessor's socket is not harmed before claim(), so that it can go on with it.
#pragma once

#include "base/result.hpp"
#include "net/descriptor.hpp"
#include "server/config/config.hpp"

#include <cstdint>
#include <string>

namespace zabd::server::takeover {

class InheritedPort {
public:
    /// `config` must outlive the object. Looks up a host name.
    static Result<InheritedPort> open(const Config& config, net::Descriptor inherited);

    [[nodiscard]] std::uint16_t number() const { return number_; }
    /// Whether a connection of the predecessor may stay: it could have been made now, if to another port number.
    [[nodiscard]] bool admits(const net::Descriptor& connection) const;
    /// The socket to listen with. Call it once. After an error the predecessor's socket still listens.
    Result<net::Descriptor> claim();

private:
    explicit InheritedPort(const Config& config) : config_(&config) {}

    const Config* config_;
    std::string address_;  // in numbers
    std::uint16_t number_ = 0;
    net::Descriptor listening_;
    bool in_the_way_ = false;  // `listening_` is the predecessor's, with the right number but another address
};

}  // namespace zabd::server::takeover
