#include "programs/zabctl/subtree_writes.hpp"

#include "client/completion.hpp"
#include "ops/probe.hpp"
#include "programs/zabctl/command.hpp"

#include <fmt/format.h>

namespace zabd::zabctl {
namespace {

boost::asio::awaitable<std::optional<std::uint64_t>> tree_bytes_free(const Context& context, client::Client& client) {
    const auto hosts = co_await resolve_servers(context.settings.server, context.settings.timeout);
    const auto connected = std::ranges::find(hosts, client.server(), client::text_of);
    const auto options = context.client_options();
    const auto probe = co_await ops::probe_health(connected == hosts.end() ? hosts.front() : *connected,
                                                  options.connect_timeout, options.tls);
    co_return probe.answer ? probe.answer->tree_bytes_free : std::nullopt;
}

}  // namespace

boost::asio::awaitable<ops::subtree::TenantPlaces> tenant_places_of(Context& context) {
    auto* client = co_await context.root_client();
    auto asked = ops::subtree::tenant_places(*client, std::string(context.chroot()));
    co_return co_await std::move(asked);
}

ops::subtree::Tree tree_of(Context& context, client::Client& client, std::size_t batch) {
    return {client, bounds_of(context, batch), [&context, &client] { return tree_bytes_free(context, client); },
            [&context] { return tenant_places_of(context); }};
}

ops::subtree::Bounds bounds_of(const Context& context, std::size_t batch) {
    return {.steps = batch, .chroot_bytes = context.chroot().size()};
}

void counter_options(CLI::App& app, ops::subtree::CounterOptions& options) {
    app.add_option("--advance-max", options.budget,
                   "How far to advance all sequence counters together; each number costs a create and a delete")
        ->type_name("N")
        ->check(from_to(0, UINT32_MAX))
        ->capture_default_str();
    app.add_flag("--allow-counters-behind", options.may_stay_behind,
                 "Only warn if a sequence counter cannot advance far enough, so that its numbers may repeat");
}

void leave_open_option(CLI::App& app, bool& leaves_open) {
    app.add_flag("--leave-open", leaves_open,
                 "Write a tenant's nodes to where no tenant protects them, although their ACLs are open");
}

recipes::subtree::Supervision shown_in(Progress& progress) {
    return {.progress = [&progress](std::size_t nodes, std::string_view verb) {
        progress.set(nodes, fmt::format("nodes {}", verb));
    }};
}

Failure failure_of(const ops::subtree::Failure& stopped, std::string_view verb) {
    auto usual = failure_of(client::for_handler(stopped.error), stopped.path);
    auto why = stopped.why.empty() ? usual.what() : stopped.why;
    if (stopped.error == client::Errc::kNoNode && verb == "imported")
        why =
            "the parent of " + stopped.path + R"( is missing; parents come first, beginning with the root {"path":""})";
    if (stopped.error == client::Errc::kNotEmpty) why = stopped.path + " got a new child meanwhile";
    if (stopped.error == client::Errc::kNoAuth && stopped.why.empty()) {
        why += "; to create or delete a node, the ACL of its parent counts";
        usual = usual.refused_at(stopped.path, why);
    }
    if (stopped.error == client::Errc::kNodeExists && verb == "imported") why += " (see --existing)";
    if (stopped.error == client::Errc::kNodeExists && verb == "moved" && stopped.why.empty())
        why += " (after an interrupted move by zabctl 0.6.0 or earlier, it may have the only copy of some nodes)";
    if (stopped.error == client::Errc::kRequestTooLarge && !stopped.why.empty()) why += ": add --in-parts";
    return usual.reworded(why + "; " + (stopped.effect.empty() ? fmt::format("nothing was {}", verb) : stopped.effect));
}

}  // namespace zabd::zabctl
