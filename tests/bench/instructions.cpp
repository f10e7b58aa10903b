// Fixed workloads for the real core, without shells. instructions.py runs them under callgrind, which counts only what
// happens inside Core::step() after begin_counting(). They also train the compiler (scripts/build-profiled).
//
//   zabd-bench-instructions WORKLOAD      prints the number of operations that were counted
//
// With "+tenants" after its name, a workload runs in one of 1,000 tenants with quotas. With "+limits" they have all limits too.
#include "tests/unit/core/ensemble.hpp"
#include "znode/tenant.hpp"

#include <cstdio>
#include <cstdlib>

namespace zabd::core::test {

[[gnu::noinline]] void begin_counting() { std::fflush(stdout); }

namespace {

using wire::OpCode;

constexpr int kNodes = 1000;
constexpr int kParents = 100;
constexpr int kSessions = 12;
constexpr int kInFlight = 8;  // requests of each session in a round. A round takes one millisecond and one fsync
constexpr int kWarmUpRounds = 12;
constexpr int kRounds = 50;  // one interval of the checkpoint's images
constexpr int kMultiOperations = 10;
constexpr int kTenants = 1000;

/// As the server's defaults.
Options workload_options() {
    auto options = default_options();
    options.prepare.extended_types = false;
    options.work_per_time_slice = 1200;
    options.image_interval = Millis(50);
    options.slow_request = Millis(1000);
    options.authentication.super_certificate = "CN=super";
    return options;
}

std::string parent_path(int number) { return "/bench/parent-" + std::to_string(number % kParents); }
std::string node_path(int number) { return parent_path(number) + "/node-" + std::to_string(number); }

class Workloads {
public:
    explicit Workloads(std::vector<Server*> servers) : servers_(std::move(servers)) {
        for (std::size_t n = 0; n < kSessions; ++n) {
            auto& server = *servers_[n % servers_.size()];
            clients_.push_back({server, server.connect(40'000)});
        }
        auto& [server, session] = clients_.front();
        server.create(session, "/bench");
        for (int n = 0; n < kParents; ++n) server.create(session, parent_path(n));
        for (int n = 0; n < kNodes; ++n) server.create(session, node_path(n), {}, data_);
    }

    void add_tenants(bool with_limits) {
        auto& server = *servers_.front();
        const auto super = server.connect(40'000);
        server.step(ClientCertificate{super.connection, "CN=super"});
        const auto create = [&](std::string_view path, std::string_view data) {
            const auto error = server.create(super, path, {}, data);
            ZABD_ASSERT(error == wire::ErrorCode::kOk);
        };
        constexpr std::uint64_t kPlenty = 1'000'000'000;
        create(znode::kTenantsPath, "");
        for (int n = 0; n < kTenants; ++n) {
            auto tenant = znode::default_tenant(n == 0 ? "bench" : "team-" + std::to_string(n));
            tenant.quota = {kPlenty, kPlenty};
            if (with_limits) tenant.limits = {kPlenty, kPlenty, kPlenty, kPlenty, kPlenty};
            create(znode::record_path(tenant.name), znode::text_of(tenant));
        }
        for (const auto& client : clients_)
            client.server.step(ClientCertificate{client.session.connection, "CN=bench"});
    }

    void run_round(std::string_view workload) {
        for (auto* server : servers_) server->advance(Millis(1));
        if (workload == "session") return open_and_close_sessions();
        for (auto* server : servers_) server->set_disk_syncs(false);
        for (auto& client : clients_)
            for (int n = 0; n < kInFlight; ++n) send(workload, client);
        for (auto* server : servers_) server->set_disk_syncs(true);
        const std::size_t frames = workload == "ephemeral" ? 4 : workload == "watch" ? 3 : 1;
        for (auto& client : clients_) receive(client, frames * kInFlight);
    }

private:
    struct Client {
        Server& server;
        Server::Session session;
    };

    /// Visits all nodes in a scattered order.
    std::string next_path() { return node_path(++serial_ * 617 % kNodes); }
    std::string next_set() { return wire::encoded(wire::SetDataRequest{next_path(), data_, -1}); }

    void send(std::string_view workload, Client& client) {
        const auto ask = [&](OpCode op, const std::string& body) {
            client.server.send(client.session.connection, wire::encoded(wire::RequestHeader{1, op}) + body);
        };
        if (workload == "read") {
            ask(OpCode::kGetData, wire::encoded(wire::ReadRequest{next_path(), false}));
        } else if (workload == "set" || workload == "three-members") {
            ask(OpCode::kSetData, next_set());
        } else if (workload == "create") {
            ask(OpCode::kCreate, wire::encoded(Server::create_request(node_path(kNodes + ++serial_), {}, data_)));
        } else if (workload == "ephemeral") {
            const auto path = node_path(kNodes + ++serial_);
            ask(OpCode::kCreate2, wire::encoded(Server::create_request(path, wire::CreateMode::kEphemeral, data_)));
            ask(OpCode::kGetChildren2, wire::encoded(wire::ReadRequest{parent_path(serial_), false}));
            ask(OpCode::kExists, wire::encoded(wire::ReadRequest{path, false}));
            ask(OpCode::kDelete, wire::encoded(wire::VersionedRequest{path, -1}));
        } else if (workload == "multi") {
            std::string body;
            for (int n = 0; n < kMultiOperations; ++n)
                body += wire::encoded(wire::MultiHeader{OpCode::kSetData, false, {}}) + next_set();
            ask(OpCode::kMulti, body + wire::encoded(wire::kMultiEnd));
        } else {
            ZABD_ASSERT(workload == "watch");
            const auto path = next_path();
            ask(OpCode::kGetData, wire::encoded(wire::ReadRequest{path, true}));
            ask(OpCode::kSetData, wire::encoded(wire::SetDataRequest{path, data_, -1}));
        }
    }

    static void receive(Client& client, std::size_t frames) {
        ZABD_ASSERT(client.server.pending(client.session) == frames);
        while (frames-- > 0) {
            const auto frame = client.server.next(client.session);
            ZABD_ASSERT(frame.header.error == wire::ErrorCode::kOk);
        }
    }

    void open_and_close_sessions() {
        auto& server = *servers_.front();
        for (int n = 0; n < kSessions * kInFlight; ++n) {
            Client client{server, server.connect()};
            server.ask(client.session, 1, OpCode::kCloseSession);
            receive(client, 1);
            server.disconnect(client.session.connection);
        }
    }

    std::vector<Server*> servers_;
    std::vector<Client> clients_;
    const std::string data_ = std::string(100, 'x');
    int serial_ = 0;
};

void run(std::string_view workload, std::vector<Server*> servers) {
    Workloads workloads(std::move(servers));
    if (const auto plus = workload.find('+'); plus != std::string_view::npos) {
        workloads.add_tenants(workload.ends_with("+limits"));
        workload = workload.substr(0, plus);
    }
    for (int round = 0; round < kWarmUpRounds; ++round) workloads.run_round(workload);
    begin_counting();
    for (int round = 0; round < kRounds; ++round) workloads.run_round(workload);
    std::printf("%d\n", kRounds * kSessions * kInFlight);
}

}  // namespace
}  // namespace zabd::core::test

int main(int count, char** arguments) {
    using namespace zabd::core::test;
    if (count != 2) return EXIT_FAILURE;
    if (const std::string_view workload = arguments[1]; workload == "three-members") {
        Ensemble ensemble(3, workload_options());
        if (!ensemble.elect()) return EXIT_FAILURE;
        run(workload, {&ensemble[1], &ensemble[2], &ensemble[3]});
    } else {
        Server server(workload_options());
        run(workload, {&server});
    }
}
