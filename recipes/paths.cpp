#include "recipes/paths.hpp"

#include <algorithm>

namespace zabd::recipes {

std::string child_of(std::string_view path, std::string_view name) {
    std::string child(path);
    if (!child.ends_with('/')) child += '/';
    return child.append(name);
}

std::string_view parent_of(std::string_view path) { return path.substr(0, std::max<std::size_t>(path.rfind('/'), 1)); }

client::CreateOptions with_acl(const client::AclList& acl, client::CreateMode mode) {
    return {.mode = mode, .acl = acl.empty() ? nullptr : &acl};
}

boost::asio::awaitable<void> ensure_parent(const client::Handle& client, std::string_view path,
                                           const client::AclList& acl) {
    return client.ensure_parent(path, with_acl(acl));
}

}  // namespace zabd::recipes
