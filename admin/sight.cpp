#include "admin/sight.hpp"

#include "admin/ask.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace zabd::admin {

boost::asio::awaitable<std::vector<std::string>> shown_paths(server::Queries& queries, Sight sight,
                                                             std::vector<std::string> paths) {
    constexpr std::ptrdiff_t kShownPerQuery = 250;
    for (auto begin = paths.begin(); !sight.everything && begin != paths.end();) {
        const auto end = begin + std::min(kShownPerQuery, paths.end() - begin);
        auto query = [who = sight.identities, some = std::vector(begin, end)](server::QueryContext& context) mutable {
            for (auto& path : some) path = context.core().inspect().shown_path(path, who);
            return std::move(some);
        };
        auto shown = co_await ask(queries, std::move(query));
        begin = std::ranges::move(shown, begin).out;
    }
    co_return paths;
}

}  // namespace zabd::admin
