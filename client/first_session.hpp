// What a program learns of its client's first session: see Options::wait_for_session.
#pragma once

#include "client/client.hpp"

#include <boost/asio/awaitable.hpp>

namespace zabd::client {

/// With `wait`, it is Handle::connected(). Otherwise it throws only for invalid settings, and other failures go to
/// Options::on_background_error later.
boost::asio::awaitable<void> first_session(Handle client, bool wait);

}  // namespace zabd::client
