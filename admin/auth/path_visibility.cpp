#include "admin/auth/path_visibility.hpp"

#include "admin/ask.hpp"
#include "znode/tenants.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <iterator>
#include <utility>

namespace zabd::admin {

bool PathVisibility::redact(const core::Core& core, std::string& path) const {
    if (everything) return true;
    if (!core.inspect().tenants().standing_at(path, identities).allows()) return false;
    path = core.inspect().shown_path(path, identities);
    return true;
}

boost::asio::awaitable<std::vector<std::optional<std::string>>> redact_paths(server::Queries& queries,
                                                                             PathVisibility visibility,
                                                                             std::vector<std::string> paths) {
    constexpr std::ptrdiff_t kRedactedPerQuery = 250;
    std::vector<std::optional<std::string>> shown(std::move_iterator(paths.begin()), std::move_iterator(paths.end()));
    auto next = shown.begin();
    const auto redact_some = [&](server::QueryContext& context) {
        for (const auto end = next + std::min(kRedactedPerQuery, shown.end() - next); next != end; ++next)
            if (!visibility.redact(context.core(), **next)) next->reset();
    };
    while (!visibility.everything && next != shown.end()) co_await run_on_core(queries, redact_some);
    co_return shown;
}

boost::asio::awaitable<bool> is_hidden(server::Queries& queries, PathVisibility visibility, std::string path) {
    const std::vector wanted{std::move(path)};
    const auto shown = co_await redact_paths(queries, std::move(visibility), wanted);
    co_return shown.front() != wanted.front();
}

void put_hidden(nlohmann::json& body, bool hidden) {
    if (hidden) body["hidden_by_acls"] = true;
}

}  // namespace zabd::admin
