// The walk of a command that prints a list. It shows its progress, and reports unreadable nodes at the end.
#pragma once

#include "programs/zabctl/output.hpp"
#include "programs/zabctl/skipped_nodes.hpp"
#include "recipes/subtree/walk.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace zabd::zabctl {

class ListedWalk {
public:
    /// Siblings are sorted, and unreadable nodes are skipped, whatever `options` say.
    ListedWalk(const Output& output, const client::Handle& client, std::string root,
               recipes::subtree::WalkOptions options);

    boost::asio::awaitable<std::optional<recipes::subtree::Visit>> next();
    void add(const Json& value, std::string_view text);
    /// Throws Failure if nodes were skipped.
    void end();

private:
    recipes::subtree::Walk walk_;
    ListOutput list_;
    Progress progress_;
    SkippedNodes skipped_;
};

}  // namespace zabd::zabctl
