// Redacts the paths that a caller sees outside the tree: in sessions, watches, metrics and logs.
//
// - Readers see the prefix of a path that their permissions let them discover by listing nodes. The rest is replaced by
//   "/…" (core::kHiddenRest).
// - An entry with a path in a tenant that does not admit them is left out, because even a redacted one would show that
//   there is a node.
// - Operators see every path. They may take a backup, which has them all.
#pragma once

#include "admin/router.hpp"
#include "core/inspect/inspect.hpp"
#include "server/feed/queries.hpp"
#include "wire/acl.hpp"

#include <boost/asio/awaitable.hpp>
#include <nlohmann/json_fwd.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::admin {

struct PathVisibility {
    bool everything = false;
    std::vector<wire::Id> identities{};

    [[nodiscard]] static PathVisibility of(const Caller& caller) {
        if (caller.role == AccessRole::kOperator) return {.everything = true};
        return {.identities = caller.identities};
    }
    /// Call on the core thread, in a query. False: leave the entry out.
    [[nodiscard]] bool redact(const core::Core& core, std::string& path) const;
    /// The same for each entry of a list, whose path is `entry.*path`.
    template <class Entry>
    void redact(const core::Core& core, std::vector<Entry>& entries, std::string Entry::* path) const {
        std::vector<Entry> shown;
        for (auto& entry : entries)
            if (redact(core, entry.*path)) shown.push_back(std::move(entry));
        entries = std::move(shown);
    }

    friend bool operator==(const PathVisibility&, const PathVisibility&) = default;
    static void fields(auto& self, auto&& visit) { visit(self.everything, self.identities); }
};

/// PathVisibility::redact() for many paths, in order. nullopt: leave the entry out. Queries the core in slices.
[[nodiscard]] boost::asio::awaitable<std::vector<std::optional<std::string>>> redact_paths(
    server::Queries& queries, PathVisibility visibility, std::vector<std::string> paths);

/// Whether redaction changes the path. A list that is filtered by such a path is empty.
[[nodiscard]] boost::asio::awaitable<bool> is_hidden(server::Queries& queries, PathVisibility visibility,
                                                     std::string path);
/// Sets "hidden_by_acls" if ACLs may have shortened the answer.
void put_hidden(nlohmann::json& body, bool hidden);

}  // namespace zabd::admin
