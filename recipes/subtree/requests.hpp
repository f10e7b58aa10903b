// What Feed and Snapshot share in sending the requests of wire/feed.hpp.
#pragma once

#include "client/client.hpp"
#include "wire/feed.hpp"

#include <boost/asio/detached.hpp>
#include <boost/system/error_code.hpp>

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>

namespace zabd::recipes::subtree {

[[nodiscard]] inline std::int64_t new_request_id() {
    static std::atomic<std::int64_t> last = 0;
    return ++last;
}

/// The error of a reply, or kUnimplemented if the server has answered as to a plain `exists`.
[[nodiscard]] inline boost::system::error_code error_of_reply(const boost::system::error_code& error,
                                                              std::string_view body) {
    const bool plain = error ? error == client::Errc::kNoNode || error == client::Errc::kNoAuth
                             : wire::Decoder(body).get_int() != wire::kSubtreeTag;
    return plain ? boost::system::error_code(make_error_code(client::Errc::kUnimplemented)) : error;
}

/// Lets the server free a feed or a snapshot. Without a connection, it has done so.
inline void send_close(const client::Handle& client, const std::string& root, std::int64_t id) {
    const auto state = client.state();
    if (state != client::State::kConnected && state != client::State::kConnectedReadOnly) return;
    client.subtree(root, {wire::SubtreeRequest::Action::kClose, id}, {}, boost::asio::detached);
}

}  // namespace zabd::recipes::subtree
