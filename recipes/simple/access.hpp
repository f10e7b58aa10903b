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

struct Client::Impl : client::BlockingClient {
    Impl(std::string_view servers, const client::Options& options)
        : BlockingClient(servers, options),
          operation_timeout(options.operation_timeout),
          on_callback_error(options.on_callback_error) {}

    Millis operation_timeout;
    client::CallbackErrorHandler on_callback_error;
};

struct Grant::Impl : recipes::BlockingGrant {
    Impl(recipes::BlockingGrant grant, Millis timeout) : BlockingGrant(std::move(grant)), release_timeout(timeout) {}

    Millis release_timeout;
};

struct Access {
    /// Throws in a forked child.
    static Client::Impl& inner(const Client& outer);
    static client::Multi inner(const Transaction& transaction);
    static Grant grant(recipes::BlockingGrant grant, Millis release_timeout) {
        return Grant(std::make_unique<Grant::Impl>(std::move(grant), release_timeout));
    }
    static Lock lock(const Client& client, std::string path, const LockOptions& options, recipes::Purpose purpose);
};

[[noreturn]] void rethrow_as_error(const boost::system::system_error& failure);

/// Every call into the library goes through this, because a program cannot catch the types of our Boost.
template <class Work>
auto translated(Work work) {
    try {
        return work();
    } catch (const boost::system::system_error& failure) {
        rethrow_as_error(failure);
    }
}

}  // namespace zabd::simple
