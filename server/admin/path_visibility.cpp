#include "server/admin/path_visibility.hpp"

#include "server/admin/ask.hpp"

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

}  // namespace zabd::admin
