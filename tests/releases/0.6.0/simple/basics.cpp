// <zabd/zabd.hpp> in C++17: nodes, watches, locks and barriers.
#include <zabd/zabd.hpp>

#include <future>
#include <iostream>

using namespace std::chrono_literals;
using namespace zabd::simple;
using Names = std::vector<std::string>;

namespace {

void check(bool holds, const std::string& what) {
    if (!holds) throw std::logic_error("wrong: " + what);
    std::cout << what << '\n';
}

Error error_of(const std::function<void()>& call) {
    try {
        call();
    } catch (const Error& error) {
        return error;
    }
    throw std::logic_error("the call has not failed");
}

void nodes(Client& client) {
    client.ensure_path("/app/jobs");
    const auto job = client.create("/app/jobs/job-", "one", Mode::kEphemeralSequential);
    check(client.children("/app/jobs") == Names{"job-0000000000"}, "a sequential node");
    check(client.set(job, "two", 0).version == 1, "a conditional write");
    client.sync();
    const auto [data, stat] = client.get(job);
    check(data == "two" && stat.ephemeral_owner == client.session_id() && stat.mzxid > stat.czxid, "data and stat");
    const auto error = error_of([&] { client.remove(job, 0); });
    check(error.code() == Errc::kBadVersion && !error.is_retryable() && !error.may_have_been_applied(), "an error");
    client.commit(Transaction().check(job, 1).create("/app/done").set("/app", "x", kAnyVersion).remove(job));
    check(client.exists("/app/done") && !client.exists(job), "a transaction");

    client.add_auth("digest", "ann:secret");
    client.set_acl("/app/done", {Acl{31, "auth", ""}}, 0);
    check(client.get_acl("/app/done").at(0).scheme == "digest", "an ACL");
}

void watches(Client& client) {
    std::promise<std::string> created;
    const auto on_event = [&](const Event& event) {
        if (event.type == Event::Type::kCreated) created.set_value(event.path);
    };
    const Watch watch = client.watch("/app", on_event, /*recursive=*/true);
    client.create("/app/jobs/new");
    check(created.get_future().get() == "/app/jobs/new", "an event");
}

void locks(Client& client) {
    Lock lock(client, "/lock", LockOptions{"ann", Flavor::kBoth});
    Grant grant = lock.acquire();
    check(grant.held() && lock.contenders() == Names{"ann"}, "a lock");
    check(!lock.try_acquire() && !lock.acquire(10ms), "one holder");
    client.set(grant, "/app", "fenced");
    client.remove(grant.path());
    check(grant.changed(GrantState::kHeld, 60s) == GrantState::kLost, "a lost grant");
    check(error_of([&] { client.commit(grant, Transaction().set("/app", "late")); }).code() == Errc::kFenced,
          "fencing");
    const auto token = grant.token();
    grant.release();
    check(lock.acquire().token() > token, "a higher token");

    ReadWriteLock table(client, "/table");
    const auto reader = table.read().acquire();
    check(table.read().try_acquire() && !table.write().try_acquire(), "readers share");

    Election election(client, "/leader", {"ann", Flavor::kCurator});
    const auto leadership = election.lead();
    check(election.candidates() == Names{"ann"} && !election.lead(10ms), "one leader");

    Semaphore pool(client, "/pool", 2);
    const auto first = pool.acquire();
    const auto second = pool.acquire(60s);
    check(second && !pool.acquire(10ms), "two leases");
}

void barriers(Client& client) {
    Barrier gate(client, "/gate");
    check(gate.set() && !gate.wait(10ms) && gate.remove(), "a barrier");
    gate.wait();
    DoubleBarrier round(client, "/round", 1);
    check(round.enter(60s) && round.leave(60s), "a double barrier");
}

}  // namespace

int main(int argc, char** argv) {
    Options options;
    options.session_timeout = 40s;
    options.operation_timeout = 60s;
    options.connect_timeout = 20s;
    options.tls = std::optional<Tls>();
    options.sasl = std::optional<Sasl>();
    options.follow_members = false;
    options.log = [](const std::string& line) { std::cerr << line << '\n'; };
    Client client(argc > 1 ? argv[1] : "127.0.0.1:2181", options);
    nodes(client);
    watches(client);
    locks(client);
    barriers(client);
    client.close();
    check(client.state() == State::kClosed, "closed");
}
