#include "programs/zabctl/open_watches.hpp"

#include "client/as_value.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>

#include <utility>

namespace zabd::zabctl {

namespace asio = boost::asio;
using client::EventType;
using client::WatcherType;

const char* name_of(WatcherType type) {
    switch (type) {
        case WatcherType::kChildren: return "children";
        case WatcherType::kData: return "data";
        case WatcherType::kAny: return "any";
        case WatcherType::kPersistent: return "persistent";
        case WatcherType::kPersistentRecursive: return "recursive";
    }
    return "?";
}

void OpenWatches::attach(client::Client& client) {
    armed_.clear();
    watch_ = client.make_watch();
}

void OpenWatches::detach() {
    armed_.clear();
    watch_.close();
}

void OpenWatches::forward_events(const asio::any_io_executor& executor, OnEvent on_event) {
    asio::co_spawn(executor, forward_to(std::move(on_event)), asio::detached);
}

void OpenWatches::forget(const std::string& path, WatcherType type) {
    std::erase_if(armed_, [&](const ArmedWatch& armed) {
        return armed.path == path && (type == WatcherType::kAny || armed.type == type);
    });
}

asio::awaitable<std::optional<client::Event>> OpenWatches::next() {
    auto [error, event] = co_await watch_.next(client::kAsValue);
    if (error) co_return std::nullopt;  // do not access *this: it may be destroyed
    const bool of_children = event.type == EventType::kChildrenChanged || event.type == EventType::kDeleted;
    const bool of_data = event.type != EventType::kChildrenChanged;
    if (of_children) forget(event.path, WatcherType::kChildren);
    if (of_data) forget(event.path, WatcherType::kData);
    co_return std::move(event);
}

asio::awaitable<void> OpenWatches::forward_to(OnEvent on_event) {
    while (const auto event = co_await next()) on_event(*event);
}

}  // namespace zabd::zabctl
