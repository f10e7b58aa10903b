#include "admin/parents.hpp"

#include "client/as_value.hpp"

namespace zabd::admin {

boost::asio::awaitable<boost::system::error_code> create_ancestors(client::Handle client, std::string path,
                                                                   client::CreateMode mode) {
    const client::CreateOptions options{.mode = mode};
    const auto last = path.rfind('/');
    bool descending = false;
    for (auto end = last; end != 0;) {
        const auto ancestor = path.substr(0, end);
        const auto [error, created] = co_await client.create(ancestor, "", options, client::kAsValue);
        if (error == client::Errc::kNoNode && !descending) {
            end = path.rfind('/', end - 1);
            continue;
        }
        if (error && error != client::Errc::kNodeExists) co_return error;
        if (end == last) break;
        descending = true;
        end = path.find('/', end + 1);
    }
    co_return boost::system::error_code();
}

boost::asio::awaitable<std::tuple<boost::system::error_code, client::Created>> create_with_parents(
    client::Handle client, std::string path, std::string_view data, client::CreateOptions options,
    std::optional<client::CreateMode> parents) {
    auto result = co_await client.create(path, data, options, client::kAsValue);
    auto& error = std::get<0>(result);
    if (error != client::Errc::kNoNode || !parents) co_return result;
    error = co_await create_ancestors(client, path, *parents);
    if (error) co_return result;
    co_return co_await client.create(path, data, options, client::kAsValue);
}

}  // namespace zabd::admin
