#include "admin/auth/path_visibility.hpp"

#include "admin/ask.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <iterator>
#include <utility>

namespace zabd::admin {

boost::asio::awaitable<std::vector<std::string>> redact_paths(server::Queries& queries, PathVisibility visibility,
                                                              std::vector<std::string> paths) {
    constexpr std::ptrdiff_t kRedactedPerQuery = 250;
    for (auto begin = paths.begin(); !visibility.everything && begin != paths.end();) {
        const auto end = begin + std::min(kRedactedPerQuery, paths.end() - begin);
        auto query = [identities = visibility.identities,
                      some = std::vector(begin, end)](server::QueryContext& context) mutable {
            for (auto& path : some) path = context.core().inspect().shown_path(path, identities);
            return std::move(some);
        };
        auto shown = co_await ask(queries, std::move(query));
        begin = std::ranges::move(shown, begin).out;
    }
    co_return paths;
}

boost::asio::awaitable<bool> is_hidden(server::Queries& queries, PathVisibility visibility, std::string path) {
    const std::vector wanted{std::move(path)};
    const auto shown = co_await redact_paths(queries, std::move(visibility), wanted);
    co_return shown != wanted;
}

void put_hidden(nlohmann::json& body, bool hidden) {
    if (hidden) body["hidden_by_acls"] = true;
}

}  // namespace zabd::admin
