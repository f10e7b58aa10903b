// The watches that -w and `addWatch` set, and the delivery of their events.
//
// The shell prints events as they arrive, also while a command runs. Outside the shell, a command with -w waits for one
// event.
#pragma once

#include "client/client.hpp"

#include <boost/asio/awaitable.hpp>

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace zabd::zabctl {

struct ArmedWatch {
    client::WatcherType type{};  // never kAny
    std::string path;
};
[[nodiscard]] const char* name_of(client::WatcherType type);

class OpenWatches {
public:
    using OnEvent = std::function<void(const client::Event&)>;

    /// Uses this client from now on. The watches of the previous client are forgotten.
    void attach(client::Client& client);
    void detach();
    /// Calls `on_event` for every event until detach().
    void forward_events(const boost::asio::any_io_executor& executor, OnEvent on_event);

    /// The watch to pass to the client's operations. Call attach() first.
    [[nodiscard]] client::Watch& watch() { return watch_; }
    /// Records that an operation armed watch().
    void add(ArmedWatch armed) { armed_.push_back(std::move(armed)); }
    /// Records that watches were removed. kAny: of all types.
    void forget(const std::string& path, client::WatcherType type);
    [[nodiscard]] const std::vector<ArmedWatch>& armed() const { return armed_; }

    /// The next event. Forgets the one-shot watches that it triggered. nullopt when the client or the watch is closed.
    boost::asio::awaitable<std::optional<client::Event>> next();

private:
    boost::asio::awaitable<void> forward_to(OnEvent on_event);

    client::Watch watch_;
    std::vector<ArmedWatch> armed_;
};

}  // namespace zabd::zabctl
