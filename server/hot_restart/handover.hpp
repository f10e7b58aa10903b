// The state that a hot restart passes from the old process to the new one: the listening sockets and its clients, each
// with its connection, session and watches. The clients notice nothing.
//
// Format    the descriptors go beside the bytes, in this order: the first listening socket, then each client's. The
//           bytes are records in ZooKeeper's encoding, after a version number. The next release must read
//           format 1 (tests/unit/server/hot_restart/handover_test.cpp). In later formats a text with the first release
//           that reads it follows the version, for the messages of earlier ones.
//           If there are more listening sockets, their number follows. They are sent
//           on request (protocol.hpp), so decode_handover() leaves their descriptors invalid.
//           If a client uses ClickHouse Keeper's extensions, each client's ClientImage::Keeper comes last.
#pragma once

#include "base/ids.hpp"
#include "base/result.hpp"
#include "base/system/descriptor.hpp"
#include "core/clients/client_image.hpp"
#include "net/client_server.hpp"
#include "wire/quorum.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace zabd::server::hot_restart {

struct HandedClient {
    net::ConnectionImage connection;
    core::ClientImage client;
};

struct Handover {
    net::ListeningSockets listening;
    Zxid zxid;  // the last transaction whose events the clients have got
    std::vector<HandedClient> clients;
    wire::RecordedEpochs recorded{};      // after the clients
    std::string ticket_keys{};            // secret (net/tls/ticket_keys.hpp)
    std::vector<net::HandedPort> http{};  // a message of its own (http_ports.hpp)
};

[[nodiscard]] std::string encoded_handover(const Handover& handover);
/// How many descriptors belong to these bytes. 0: they are no handover that this version knows.
[[nodiscard]] std::size_t handed_descriptors(std::string_view bytes);
Result<Handover> decode_handover(std::string_view bytes, std::vector<Descriptor> descriptors);
[[nodiscard]] std::vector<int> descriptors_of(const Handover& handover);

}  // namespace zabd::server::hot_restart
