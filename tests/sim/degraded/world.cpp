#include "tests/sim/degraded/world.hpp"

#include "tests/sim/checkers/all.hpp"
#include "tests/sim/degraded/cases.hpp"
#include "tests/sim/degraded/expiry.hpp"
#include "tests/sim/degraded/progress.hpp"
#include "tests/sim/degraded/scale.hpp"
#include "tests/sim/degraded/staleness.hpp"
#include "tests/sim/degraded/survival.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace zabd::sim::degraded {

World::World(const Options& options)
    : stage_(options.seed, {}, options.trace),
      plan_(draw_plan(options.case_name, stage_.random)),
      checkers_(checkers_of_world(stage_, kTickTime)) {
    if (!options.faults) plan_ = without_faults(std::move(plan_));
    mesh_.set_buffers(kLinkBuffers);
    make_servers();
}

void World::make_servers() {
    auto options = scaled_server();
    const auto count = plan_.voters + plan_.observers;
    std::set<ServerId> voters, observers;
    for (std::size_t n = 1; n <= count; ++n) (n <= plan_.voters ? voters : observers).insert(static_cast<ServerId>(n));
    options.core.zab.membership = zab::Membership(voters, observers);
    for (const auto id : voters)
        options.core.zab.config_text += fmt::format("server.{}=127.0.0.1:{}\n", number(id), 2888 + number(id));
    options.core.zab.config_text += "version=0";
    for (std::size_t n = 1; n <= count; ++n) {
        options.core.zab.self = static_cast<ServerId>(n);
        for (auto& byte : options.store.secret) byte = static_cast<unsigned char>(stage_.random.next());
        auto& server = *servers_.emplace_back(
            std::make_unique<Server>(stage_, options, static_cast<Network&>(*this), mesh_, history_, checkers_));
        server.own_checkers() = checkers_of_server(options.core, stage_.random, history_);
        server.on_death = [&server](bool) { violated("I-LIVE", "a server stops: " + server.reason().where); };
    }
}

void World::run() {
    try {
        start_servers();
        demand("the ensemble forms", [&] { return converged(); });
        prepare_course();
        run_for(seconds(2));
        course_->start();
        for (auto& client : clients_) client->start_load();
        run_for(std::chrono::ceil<seconds>(plan_.course));
        settle();
    } catch (const Violation& violation) {
        findings_.add(violation.invariant, violation.what);
    }
    findings_.throw_if_any();
}

void World::start_servers() {
    for (auto& server : servers_)
        if (!server->up() && server->start() != Start::kServing)
            violated("I-DUR", "the server refuses to start: " + server->reason().where);
}

void World::prepare_course() {
    std::vector<Server*> members;
    for (auto& server : servers_)
        members.insert(serves_as(*server, core::ServerState::kLeading) ? members.begin() : members.end(), server.get());
    const auto& course = course_.emplace(stage_, plan_, mesh_, std::move(members));
    checkers_.push_back(std::make_unique<SurvivalChecker>(course, findings_));
    checkers_.push_back(std::make_unique<ExpiryChecker>(course, findings_));
    checkers_.push_back(std::make_unique<ProgressChecker>(course, findings_));
    checkers_.push_back(std::make_unique<StalenessChecker>(course, findings_));
    for (ClientId id = 0; id < plan_.clients.size(); ++id) {
        const auto& client = plan_.clients[id];
        auto& member = course.member_of(id);
        stage_.trace.event("degraded: client {} of server {} has load {}, {} x {} bytes, timeout {} s{}", id,
                           number(member.id()), number(client.load), client.pipeline, client.write_bytes,
                           client.timeout / seconds(1), client.dies ? ", and will die" : "");
        clients_.push_back(std::make_unique<LoadClient>(stage_, id, client, member, checkers_));
    }
}

void World::settle() {
    for (auto& client : clients_) client->stop_load();
    start_servers();
    const auto live =
        static_cast<std::size_t>(std::ranges::count_if(plan_.clients, [](const auto& one) { return !one.dies; }));
    demand("all members catch up, all requests are answered, and only live clients have sessions", [&] {
        return converged() && std::ranges::all_of(clients_, &LoadClient::settled) &&
               servers_.front()->status().sessions == live;
    });
}

bool World::converged() const {
    return std::ranges::all_of(servers_, [&](const auto& server) {
        return server->status().serving && server->oracle().zxid() >= history_.zxid_committed();
    });
}

void World::run_for(seconds time) {
    auto& queue = stage_.queue;
    for (; time > seconds(0); --time) {
        const auto end = queue.now() + seconds(1);
        while (queue.next_at() <= end) {  // the servers' ticks never end
            stage_.trace.at(queue.next_at());
            queue.run_next();
        }
        queue.pass_to(end);
        for (const auto& server : servers_)
            if (server->up()) server->check_invariants();
    }
}

void World::demand(std::string_view what, const std::function<bool()>& done) {
    for (const auto end = virtual_time() + minutes(3); !done(); run_for(seconds(1)))
        if (virtual_time() > end) violated("I-LIVE", fmt::format("timed out waiting until {}", what));
}

Link* World::link_of(ConnectionId connection) {
    for (auto& client : clients_)
        if (client->link().connection() == connection) return &client->link();
    return nullptr;
}

void World::send(const Server&, ConnectionId connection, std::string_view bytes) {
    if (auto* link = link_of(connection)) link->send_to_client(bytes);
}

void World::close(const Server&, ConnectionId connection) {
    if (auto* link = link_of(connection)) link->close_to_client();
}

}  // namespace zabd::sim::degraded
