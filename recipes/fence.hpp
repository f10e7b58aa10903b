// Fencing: protects a resource from writes of a former lock holder.
//
// If a process is paused until its session has expired, it still believes that it holds the lock when it continues.
// Only the resource can refuse its writes. A service does this by remembering the highest token that it has seen
// (Fence). If the resource is a znode, write to it in a transaction that fails if the contender's node no longer exists
// (fenced_set(), fenced_multi()).
//
//     co_await fenced_set(client, grant, "/report", text);    // kFenced if the grant was lost
//
//     if (!fence.admit(Zxid(token))) refuse();                // in the service that stores the report
#pragma once

#include "client/client.hpp"
#include "recipes/grant.hpp"

#include <boost/asio/awaitable.hpp>

#include <string>
#include <vector>

namespace zabd::recipes {

/// Belongs to the resource: keep and store it together with the resource. Not thread-safe.
class Fence {
public:
    /// False: refuse the request, because the resource has already seen the token of a later grant.
    [[nodiscard]] bool admit(Zxid token) {
        if (token < highest_) return false;
        highest_ = token;
        return true;
    }
    [[nodiscard]] Zxid highest() const { return highest_; }

private:
    Zxid highest_;
};

/// A multi with a check of the grant, to which the caller adds writes. If the grant's node no longer exists when the
/// multi is applied, all writes fail, and the first result has kNoNode.
client::Multi fenced(const Grant& grant);

/// Applies all writes if the grant's node still exists at that moment; throws kFenced if it does not. Returns the
/// results of `writes`. `client` may be any client with the same servers and chroot.
boost::asio::awaitable<std::vector<client::MultiResult>> fenced_multi(client::Handle client, const Grant& grant,
                                                                      client::Multi writes,
                                                                      client::CallOptions options = {});

/// The same with Grant::path(), for a BlockingGrant or a grant of another process.
boost::asio::awaitable<std::vector<client::MultiResult>> fenced_multi(client::Handle client, std::string grant_path,
                                                                      client::Multi writes,
                                                                      client::CallOptions options = {});

/// Sets a node's data if the grant's node still exists at that moment; throws kFenced if it does not. `client` may be
/// any client with the same servers and chroot.
boost::asio::awaitable<client::Stat> fenced_set(client::Handle client, const Grant& grant, std::string path,
                                                std::string data, client::VersionOptions options = {});

}  // namespace zabd::recipes
