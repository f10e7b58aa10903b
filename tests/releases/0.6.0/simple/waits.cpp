// <zabd/zabd.hpp> in C++17: waits that can be cancelled, watched values and leaders, and discovery.
#include <zabd/zabd.hpp>

#include <future>
#include <iostream>

using namespace std::chrono_literals;
using namespace zabd::simple;

namespace {

void check(bool holds, const std::string& what) {
    if (!holds) throw std::logic_error("wrong: " + what);
    std::cout << what << '\n';
}

void subtrees_and_values(Client& client) {
    client.create_with_parents("/app/db/url", "one");
    std::promise<void> changed;
    const Watch watch = client.watch_value("/app/db/url", [&](const std::optional<Node>& node) {
        if (node && node->data == "two") changed.set_value();
    });
    client.set("/app/db/url", "two");
    changed.get_future().get();
    check(client.remove_all("/app") == 3, "a subtree is created, watched and deleted");
}

void cancelled_waits(const Client& client) {
    Cancellation stop;
    Lock lock(client, "/lock");
    Semaphore semaphore(client, "/semaphore", 1);
    Barrier barrier(client, "/barrier");
    DoubleBarrier round(client, "/round", 1);
    const auto grant = lock.acquire(stop);
    const auto lease = semaphore.acquire(stop, 60s);
    check(grant && lease && barrier.set() && round.enter(stop) && round.leave(stop), "waits that can be cancelled");
    stop.cancel();
    check(stop.cancelled() && !stop.sleep(60s), "a cancelled sleep");
    check(!lock.acquire(stop) && !semaphore.acquire(stop) && !barrier.wait(stop), "cancelled waits");
}

void watched_election(const Client& client) {
    Cancellation stop;
    Election election(client, "/election", {"ann"});
    auto grant = election.lead(stop);
    std::optional<Leader> leader;
    (void)election.watch([&](const std::optional<Leader>& current) { leader = current; });
    check(grant && leader && leader->identifier == "ann" && leader->token == grant->token(), "the leader");

    std::promise<void> lost;
    const Watch watch = grant->watch([&](GrantState state) {
        if (state == GrantState::kLost) lost.set_value();
    });
    grant->release();
    lost.get_future().get();
}

void presence(Client& client) {
    EphemeralNode node(client, "/workers/a", "idle");
    node.set("busy");
    check(node.present() && client.get(node.path()).data == "busy", "an ephemeral node");
    node.remove();
    check(!client.exists("/workers/a"), "its removal");
}

void discovery(const Client& client) {
    ServiceRegistry registry(client, "/services");
    const EphemeralNode announced = registry.announce({"billing", "a", "192.0.2.1", 80, 443, R"({"zone":1})"});
    check(registry.services().at(0) == "billing" && registry.instances("billing").at(0).ssl_port == 443, "a lookup");
    std::vector<ServiceInstance> seen;
    (void)registry.watch("billing", [&](const std::vector<ServiceInstance>& current) { seen = current; });
    check(seen.size() == 1 && seen[0].address == "192.0.2.1", "a watched service");
}

}  // namespace

int main(int argc, char** argv) {
    Client client(argc > 1 ? argv[1] : "127.0.0.1:2181");
    subtrees_and_values(client);
    cancelled_waits(client);
    watched_election(client);
    presence(client);
    discovery(client);
}
