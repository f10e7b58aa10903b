#include "admin/router.hpp"

#include <algorithm>
#include <optional>

namespace zabd::admin {
namespace {

/// The text matched by *, or "" for a pattern without one. nullopt: no match.
std::optional<std::string_view> match(std::string_view pattern, std::string_view path) {
    if (!pattern.ends_with('*')) return pattern == path ? std::optional<std::string_view>{""} : std::nullopt;
    pattern.remove_suffix(1);
    if (!path.starts_with(pattern)) return std::nullopt;
    const auto rest = path.substr(pattern.size());
    // "/api/v1/tree*" must not match "/api/v1/treehouse".
    if (!rest.empty() && !rest.starts_with('/') && !pattern.ends_with('/')) return std::nullopt;
    return rest;
}

}  // namespace

std::string_view name_of(AccessRole role) {
    switch (role) {
        case AccessRole::kNobody: break;
        case AccessRole::kApplication: return "application";
        case AccessRole::kMonitor: return "monitor";
        case AccessRole::kReader: return "reader";
        case AccessRole::kOperator: return "operator";
    }
    return "none";
}

void Router::add(Route route) {
    (route.pattern.ends_with('*') ? wildcards_ : exact_[route.pattern]).push_back(routes_.size());
    routes_.push_back(std::move(route));
}

Router::Found Router::find(std::string_view method, std::string_view path) const {
    const auto wanted = method == "HEAD" ? std::string_view{"GET"} : method;
    const auto own = exact_.find(path);
    const auto& candidates = own == exact_.end() ? wildcards_ : own->second;
    Found found;
    for (const auto index : candidates) {
        const auto& route = routes_[index];
        const auto rest = route.method == wanted ? match(route.pattern, path) : std::nullopt;
        if (!rest || (found.route != nullptr && route.pattern.size() <= found.route->pattern.size())) continue;
        found.route = &route;
        found.rest = *rest;
    }
    if (found.route != nullptr) return found;
    for (const auto index : candidates) {
        const auto& route = routes_[index];
        if (!match(route.pattern, path)) continue;
        found.allowed.push_back(route.method);
        if (route.method == "GET") found.allowed.emplace_back("HEAD");
    }
    std::ranges::sort(found.allowed);
    const auto [first, last] = std::ranges::unique(found.allowed);
    found.allowed.erase(first, last);
    return found;
}

}  // namespace zabd::admin
