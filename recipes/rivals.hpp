// What recipes share that keep out of each other's way.
#pragma once

#include "client/client.hpp"

#include <boost/asio/any_io_executor.hpp>

#include <chrono>
#include <memory>

namespace zabd::recipes {

using Duration = std::chrono::steady_clock::duration;

/// A uniformly random time, so that rivals who begin to wait together do not end together.
[[nodiscard]] Duration random_up_to(Duration limit);

/// Keeps `state` alive for a moment, so that the next call of a loop finds it again (Handle::keeper_of()).
void linger(const client::Handle& client, const boost::asio::any_io_executor& executor, std::shared_ptr<void> state);

}  // namespace zabd::recipes
