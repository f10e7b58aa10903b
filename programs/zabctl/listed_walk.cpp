#include "programs/zabctl/listed_walk.hpp"

#include <utility>

namespace zabd::zabctl {
namespace {

recipes::subtree::WalkOptions for_listing(recipes::subtree::WalkOptions options) {
    options.unreadable = recipes::subtree::Unreadable::kSkipBelowRoot;
    options.sorted = true;
    return options;
}

}  // namespace

ListedWalk::ListedWalk(const Output& output, const client::Handle& client, std::string root,
                       recipes::subtree::WalkOptions options)
    : walk_(client, std::move(root), for_listing(std::move(options))), list_(output), progress_(output, "nodes read") {
    progress_.pause();
}

boost::asio::awaitable<std::optional<recipes::subtree::Visit>> ListedWalk::next() {
    auto visit = co_await walk_.next();
    if (visit && !visit->readable) skipped_.add(visit->path);
    if (!prints_to_terminal() || !list_.is_mid_line()) progress_.add(1);
    co_return visit;
}

void ListedWalk::add(const Json& value, std::string_view text) {
    if (prints_to_terminal()) progress_.pause();
    list_.add(value, text);
}

void ListedWalk::end() {
    progress_.pause();
    list_.end();
    skipped_.report();
}

}  // namespace zabd::zabctl
