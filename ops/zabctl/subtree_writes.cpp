#include "ops/zabctl/subtree_writes.hpp"

#include "client/completion.hpp"

#include <fmt/format.h>

namespace zabd::zabctl {

ops::subtree::Bounds bounds_of(const Context& context, std::size_t batch) {
    return {.steps = batch, .chroot_bytes = context.chroot().size()};
}

recipes::subtree::Supervision shown_in(Progress& progress) {
    return {.progress = [&progress](std::size_t nodes, std::string_view verb) {
        progress.set(nodes, fmt::format("nodes {}", verb));
    }};
}

Failure failure_of(const ops::subtree::Failure& stopped, std::string_view verb) {
    const auto usual = failure_of(client::for_handler(stopped.error), stopped.path);
    auto why = stopped.why.empty() ? usual.what() : stopped.why;
    if (stopped.error == client::Errc::kNoNode && verb == "imported")
        why =
            "the parent of " + stopped.path + R"( is missing; parents come first, beginning with the root {"path":""})";
    if (stopped.error == client::Errc::kNotEmpty) why = stopped.path + " got a new child meanwhile";
    if (stopped.error == client::Errc::kNoAuth && stopped.why.empty())
        why += "; to create or delete a node, the ACL of its parent counts";
    if (stopped.error == client::Errc::kNodeExists && verb == "imported") why += " (see --existing)";
    if (stopped.error == client::Errc::kNodeExists && verb == "moved")
        why += " (after an interrupted move, it may have the only copy of some nodes)";
    if (stopped.error == client::Errc::kRequestTooLarge && !stopped.why.empty()) why += ": add --in-parts";
    return usual.reworded(why + "; " + (stopped.effect.empty() ? fmt::format("nothing was {}", verb) : stopped.effect));
}

}  // namespace zabd::zabctl
