#include "client/recreate.hpp"

#include "wire/hidden_digests.hpp"

#include <boost/system/system_error.hpp>

namespace zabd::client {

boost::asio::awaitable<void> recreate_node(Handle client, std::string path) {
    try {
        const auto node = co_await client.get_nullable(path);
        const auto access = co_await client.get_acl(path);
        if (wire::hides_digests(access.acl)) throw failure_at("read the ACL of " + path, Errc::kNoAuth);
        Multi replacement;
        replacement.remove(path, node.stat.version);
        replacement.create(path, node.data.value_or(""), {.acl = &access.acl, .null_data = !node.data});
        co_await client.multi(replacement);
    } catch (const boost::system::system_error& failure) {
        const auto error = failure.code();
        if (error != Errc::kNoNode && error != Errc::kNotEmpty && error != Errc::kBadVersion) throw;
    }
}

}  // namespace zabd::client
