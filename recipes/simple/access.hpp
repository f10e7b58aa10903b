// What the sources of this directory share: the hidden parts of the public classes, and the translation of errors.
#pragma once

#include "client/blocking.hpp"
#include "client/process.hpp"
#include "recipes/blocking.hpp"
#include "recipes/simple/zabd.hpp"

#include <boost/system/system_error.hpp>

#include <algorithm>
#include <chrono>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>

namespace zabd::simple {

/// Millis::max() would overflow the timers, which count nanoseconds.
inline constexpr Millis kLimitMax = std::chrono::years(100);

inline Millis clamped(Millis limit) { return std::clamp(limit, Millis(0), kLimitMax); }

inline client::AclList inner_acl(const std::vector<Acl>& acl) {
    client::AclList list;
    for (const auto& entry : acl) list.push_back({entry.permissions, {entry.scheme, entry.id}});
    return list;
}

[[nodiscard]] Node outer_node(client::NodeData node);

class CallbackPool;
class Subscription;

/// What objects keep of their client. It does not keep the session alive.
struct Origin {
    std::shared_ptr<client::ClientThread> thread;
    client::Handle handle;
    Millis operation_timeout;
    client::CallbackErrorHandler on_callback_error;
    std::shared_ptr<CallbackPool> callbacks;
};

struct Client::Impl : client::BlockingClient {
    Impl(std::string_view servers, const client::Options& options);

    Origin origin;
    std::size_t chroot_bytes;
};

struct Cancellation::Impl : std::stop_source {};

struct Access {
    /// Throws in a forked child.
    static const Origin& origin(const Client& client);
    static client::Multi inner(const Transaction& transaction);
    static std::stop_token inner(const Cancellation& cancellation) { return cancellation.impl_->get_token(); }
    static Grant grant(const Origin& origin, recipes::Grant grant);
    static Watch watch(std::shared_ptr<Subscription> subscription);
    static Lock lock(const Client& client, std::string path, const LockOptions& options, recipes::Purpose purpose);
};

[[nodiscard]] Error outer_error(const std::error_code& error, const std::string& text);
/// kOperationTimeout, with the reason if there is no connection.
[[nodiscard]] Error unconfirmed(const Origin& origin, const std::string& what);

/// Every call into the library goes through this, because a program cannot catch the types of our Boost.
template <class Work>
auto translated(Work work) {
    try {
        return work();
    } catch (const boost::system::system_error& failure) {
        throw outer_error(failure.code(), failure.what());
    }
}

/// The result of `work`, or `otherwise` if it throws kClosed.
bool unless_closed(bool otherwise, const std::function<bool()>& work);

}  // namespace zabd::simple
