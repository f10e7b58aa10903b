// The client: every operation, option, type and error that a program can name.
#include "program.hpp"

#include <boost/asio/use_future.hpp>
#include <zabd/client/hosts.hpp>

#include <algorithm>
#include <future>
#include <optional>
#include <set>
#include <unordered_set>

using namespace zabd::client;

namespace {

void connection_strings() {
    const zabd::Result<ConnectionString> parsed = ConnectionString::parse("a:2182,b,[::1]:2183/app");
    check(parsed.has_value() && parsed->hosts.size() == 3 && parsed->chroot == "/app", "a connection string is parsed");
    check(parsed->hosts[1] == Host{.name = "b", .port = kDefaultPort}, "2181 is the default port");
    const auto refused = ConnectionString::parse("a:b");
    const zabd::Error error = refused.error();
    check(error.code == zabd::ErrorKind::kBadConfig && !error.where.empty(), "a wrong one is refused, and says why");
}

void numbers() {
    const auto zxid = zabd::Zxid::of(zabd::Epoch{2}, zabd::Counter{7});
    check(zxid.value == 0x200000007 && zxid.epoch() == 2 && zxid.counter() == 7, "a zxid has an epoch and a counter");
    const std::unordered_set<zabd::Zxid> seen{zxid, zabd::Zxid{1}};
    check(seen.contains(zxid) && zabd::Zxid{1} < zxid && zabd::Zxid{} == zabd::Zxid{0}, "zxids are ordered and hashed");
}

void errors() {
    const std::pair<Errc, int> codes[] = {
        {Errc::kSystemError, -1},
        {Errc::kRuntimeInconsistency, -2},
        {Errc::kConnectionLoss, -4},
        {Errc::kMarshallingError, -5},
        {Errc::kUnimplemented, -6},
        {Errc::kOperationTimeout, -7},
        {Errc::kBadArguments, -8},
        {Errc::kUnknownSession, -12},
        {Errc::kNewConfigNoQuorum, -13},
        {Errc::kReconfigInProgress, -14},
        {Errc::kNoNode, -101},
        {Errc::kNoAuth, -102},
        {Errc::kBadVersion, -103},
        {Errc::kNoChildrenForEphemerals, -108},
        {Errc::kNodeExists, -110},
        {Errc::kNotEmpty, -111},
        {Errc::kSessionExpired, -112},
        {Errc::kInvalidAcl, -114},
        {Errc::kAuthFailed, -115},
        {Errc::kClosed, -116},
        {Errc::kSessionMoved, -118},
        {Errc::kNotReadOnly, -119},
        {Errc::kEphemeralOnLocalSession, -120},
        {Errc::kNoWatcher, -121},
        {Errc::kReconfigDisabled, -123},
        {Errc::kSessionClosedRequireAuth, -124},
        {Errc::kQuotaExceeded, -125},
        {Errc::kThrottled, -127},
        {Errc::kNotSent, -1001},
        {Errc::kRequestTooLarge, -1002},
        {Errc::kTooManyRequests, -1003},
        {Errc::kWatchClosed, -1004},
    };
    const auto as_documented = [](const auto& entry) {
        const std::error_code code = entry.first;
        return code.value() == entry.second && code == make_error_code(entry.first) && code.category() == category() &&
               !code.message().empty();
    };
    check(std::ranges::all_of(codes, as_documented), "errors have ZooKeeper's numbers, and messages");
    check(!may_have_been_applied(Errc::kNotSent) && !may_have_been_applied(Errc::kBadVersion) &&
              may_have_been_applied(Errc::kConnectionLoss) && may_have_been_applied(Errc::kOperationTimeout),
          "an error tells whether a write may have been applied");
}

void names() {
    for (const auto state : {State::kConnecting, State::kConnected, State::kConnectedReadOnly, State::kSuspended,
                             State::kLost, State::kAuthFailed, State::kClosed}) {
        check(*name_of(state) != '\0', std::string("state ") + name_of(state));
    }
    for (const auto type : {EventType::kCreated, EventType::kDeleted, EventType::kDataChanged,
                            EventType::kChildrenChanged, EventType::kState, EventType::kLagged}) {
        check(*name_of(type) != '\0', std::string("event ") + name_of(type));
    }
}

asio::awaitable<void> writes_and_reads(Client& client) {
    const auto [path, made] = co_await client.create("/a", "one", {.timeout = 10s});
    check(path == "/a" && made.data_length == 3, "create gives the path and the stat");
    const auto set = co_await client.set("/a", "two!", {.version = 0, .timeout = 10s});
    check(set.version == 1 && set.mzxid > made.mzxid && set.mtime >= made.ctime, "set gives the new stat");
    const auto [data, stat] = co_await client.get("/a", {.watch = nullptr, .linearizable = true, .timeout = 10s});
    check(data == "two!" && stat == set, "get gives the data and the stat");
    check(stat.czxid == made.czxid && stat.pzxid == made.pzxid && stat.ctime > 0 && stat.cversion == 0 &&
              stat.aversion == 0 && stat.ephemeral_owner == 0 && stat.num_children == 0,
          "a stat has all of ZooKeeper's fields");

    co_await client.ensure_path("/a/b/c");
    co_await client.sync();
    co_await client.sync("/a", {.timeout = 10s});
    const auto [names, parent] = co_await client.children("/a");
    check(names == std::vector<std::string>{"b"} && parent.num_children == 1, "children gives the names and the stat");
    const std::int32_t below = co_await client.count_descendants("/a");
    check(below == 2, "descendants are counted");
    const std::optional<Stat> none = co_await client.exists("/none");
    const std::optional<Stat> some = co_await client.exists("/a/b");
    check(!none && some, "exists tells whether there is a node");
    co_await client.remove("/a/b/c", {.version = 0});
    co_await client.remove("/a/b");

    const auto wrong_version = co_await error_of(client.set("/a", "", {.version = 7}));
    const auto no_node = co_await error_of(client.get("/none"));
    check(wrong_version == Errc::kBadVersion && no_node == Errc::kNoNode, "failed operations throw their error");
}

asio::awaitable<void> kinds_of_nodes(Client& client) {
    const std::pair<CreateOptions, std::string> kinds[] = {
        {{.mode = CreateMode::kPersistent}, "/n-"},
        {{.mode = CreateMode::kEphemeral}, "/e"},
        {{.mode = CreateMode::kPersistentSequential}, "/n-0000000003"},
        {{.mode = CreateMode::kEphemeralSequential}, "/n-0000000004"},
        {{.mode = CreateMode::kContainer}, "/c"},
        {{.mode = CreateMode::kPersistentTtl, .ttl = 1h}, "/t"},
        {{.mode = CreateMode::kPersistentSequentialTtl, .ttl = 1h, .acl = &read_acl(), .timeout = 10s},
         "/n-0000000007"},
    };
    for (const auto& [options, expected] : kinds) {
        const auto made = co_await client.create(expected.substr(0, 3), "", options);
        check(made.path == expected, "made " + made.path);
    }
    auto ephemerals = co_await client.ephemerals();
    std::ranges::sort(ephemerals);
    check(ephemerals == std::vector<std::string>{"/e", "/n-0000000004"}, "a session knows its ephemerals");
    const auto some = co_await client.ephemerals("/e", {.timeout = 10s});
    check(some.size() == 1, "and those below a path");

    const auto curator = co_await client.create_protected("/lock-", "", {.mode = CreateMode::kEphemeralSequential});
    const auto kazoo = co_await client.create_protected("/x", "data", {}, ProtectedName::kKazoo);
    const auto default_form = co_await client.create_protected("/x", "data", {}, ProtectedName::kCurator);
    check(curator.path.starts_with("/_c_") && kazoo.path.ends_with("x") && default_form.path.ends_with("-x"),
          "protected nodes have a prefix");
}

asio::awaitable<void> identities(Client& client) {
    co_await client.add_auth("digest", "bob:secret");
    const auto who = co_await client.who_am_i();
    check(std::ranges::count(who, "digest", &Id::scheme) == 1, "the server knows who we are");
    co_await client.create("/mine", "", {.acl = &creator_acl()});
    const auto [acl, stat] = co_await client.get_acl("/mine");
    check(acl.size() == 1 && acl[0].permissions == zabd::wire::kAllPermissions && acl[0].id.id.starts_with("bob:"),
          "creator_acl() is the creator's");
    const AclList wanted{Acl{.permissions = zabd::wire::kRead | zabd::wire::kWrite | zabd::wire::kCreate |
                                            zabd::wire::kDelete | zabd::wire::kAdmin,
                             .id = Id{.scheme = "world", .id = "anyone"}}};
    const auto changed = co_await client.set_acl("/mine", wanted, {.version = stat.aversion});
    check(changed.aversion == 1 && wanted == open_acl(), "an ACL is set");
}

asio::awaitable<void> several_at_once(Client& client) {
    Multi multi;
    multi.create("/m").create("/m/n-", "x", {.mode = CreateMode::kPersistentSequential}).set("/m", "1");
    multi.set("/m", "2", 1)
        .check("/m", 2)
        .check("/m")
        .create("/m/gone")
        .remove("/m/gone", 0)
        .create("/m/x")
        .remove("/m/x");
    check(!multi.empty() && multi.size() == 10, "a multi is put together");
    const std::vector<MultiResult> results = co_await client.multi(multi, {.timeout = 10s});
    check(results.size() == 10 && !results[0].error && results[1].path == "/m/n-0000000000" &&
              results[3].stat.version == 2,
          "a multi gives a result for each operation");

    const auto [error, failed] = co_await client.multi(Multi().set("/m", "3").remove("/none").create("/never"), {},
                                                       asio::as_tuple(asio::use_awaitable));
    check(error == Errc::kNoNode && failed.at(1).error == Errc::kNoNode &&
              failed.at(2).error == Errc::kRuntimeInconsistency,
          "a failed one says which operation failed");

    MultiRead reads;
    reads.get("/m").children("/m").get("/none");
    const std::vector<MultiReadResult> read = co_await client.multi_read(reads);
    check(reads.size() == 3 && read[0].data == "2" && read[0].stat.version == 2 && read[1].names.size() == 1 &&
              read[2].error == Errc::kNoNode,
          "several reads are asked at once");
}

asio::awaitable<void> completion_tokens(Client& client) {
    bool called = false;
    client.get("/", {}, [&](boost::system::error_code error, const NodeData&) { called = !error; });
    Client::Handler<Completion<Stat>> handler = [&](Client::error_code error, const Stat&) {
        called = called && !error;
    };
    client.set("/", "", {}, std::move(handler));
    std::future<Created> future = client.create("/future", "", {}, asio::use_future);
    co_await client.sync("/", {}, Client::Awaited());
    check(called && future.wait_for(0s) == std::future_status::ready,
          "callbacks and futures, in the order of the calls");
    check(future.get().path == "/future", "a future has the result");
}

asio::awaitable<void> expect_event(Watch& watch, EventType type, std::string path) {
    const Event event = co_await watch.next();
    check(event.type == type && event.path == path && event.zxid > zabd::Zxid{}, path + " " + name_of(event.type));
}

asio::awaitable<void> watches(Client& client) {
    auto once = client.make_watch(kWatchCapacity);
    co_await client.exists("/w", {.watch = &once});
    co_await client.create("/w");
    co_await expect_event(once, EventType::kCreated, "/w");
    co_await client.get("/w", {.watch = &once});
    co_await client.set("/w", "x");
    co_await expect_event(once, EventType::kDataChanged, "/w");
    co_await client.children("/w", {.watch = &once});

    Watch persistent;
    persistent = client.make_watch();
    co_await client.arm(persistent, "/w", /*recursive=*/false, {.timeout = 10s});
    auto recursive = co_await client.watch("/w", /*recursive=*/true, 16);
    co_await client.create("/w/child");
    co_await client.remove("/w/child");
    co_await expect_event(once, EventType::kChildrenChanged, "/w");
    co_await expect_event(persistent, EventType::kChildrenChanged, "/w");
    co_await expect_event(recursive, EventType::kCreated, "/w/child");
    const std::optional<Event> waiting = recursive.poll();
    check(waiting && waiting->type == EventType::kDeleted && !recursive.poll(), "an event that is there already");

    for (const auto type : {WatcherType::kData, WatcherType::kChildren}) {
        const auto error = co_await error_of(client.remove_watches("/w", type));
        check(error == Errc::kNoWatcher, "one-shot watches have fired");
    }
    co_await client.remove_watches("/w", WatcherType::kPersistent);
    co_await client.remove_watches("/w", WatcherType::kPersistentRecursive, {.timeout = 10s});
    const auto none_left = co_await error_of(client.remove_watches("/w"));
    const auto none = co_await error_of(client.remove_watches("/w", WatcherType::kAny));
    check(none_left == Errc::kNoWatcher && none == Errc::kNoWatcher, "watches are removed");

    const Watch::executor_type executor = once.get_executor();
    check(once.open() && executor == client.get_executor(), "a watch is open");
    Client::Handler<Watch::Signature> handler = [](Client::error_code error, const Event&) {
        check(error == Errc::kWatchClosed, "who waits for an event is told");
    };
    once.next(std::move(handler));
    once.close();
    co_await client.sync();
    const auto closed = co_await error_of(once.next());
    check(!once.open() && closed == Errc::kWatchClosed, "until it is closed");
}

asio::awaitable<void> sessions(std::string servers) {
    const Client::executor_type executor = co_await asio::this_coro::executor;
    Options options{
        .session_timeout = 8s,
        .operation_timeout = 20s,
        .connect_timeout = 5s,
        .backoff_min = 10ms,
        .backoff_max = 1s,
        .session = std::nullopt,
        .renew_session = false,
        .allow_read_only = true,
        .retry_reads = true,
        .shuffle_hosts = false,
        .request_bytes_max = 1000,
        .reply_bytes_max = 1 << 20,
        .requests_max = 1000,
        .queued_bytes_max = 1 << 20,
    };
    Client first(executor, servers, options);
    check(first.state() == State::kConnecting && first.session().id == zabd::SessionId::kNone, "a client connects");
    co_await first.connected(10s);
    const Millis timeout = first.session_timeout();
    check(first.state() == State::kConnected && timeout == 8s && servers.starts_with(first.server()),
          "and is connected");
    check(first.session_deadline() > std::chrono::steady_clock::now(), "its session is alive");
    const auto large = co_await error_of(first.set("/", std::string(2000, 'x')));
    check(large == Errc::kRequestTooLarge, "a request above the limit is refused");

    auto watch = first.make_watch();
    first.drop_connection();
    const Event suspended = co_await watch.next();
    const Event connected = co_await watch.next();
    check(suspended.type == EventType::kState && suspended.state == State::kSuspended &&
              connected.state == State::kConnected,
          "a lost connection is made again");

    co_await first.create("/owned", "", {.mode = CreateMode::kEphemeral});
    const Session session = first.session();
    const zabd::wire::Password password = session.password;
    check(first.last_zxid() > zabd::Zxid{} && password != zabd::wire::Password{}, "a session has a password");
    options.session = Session{.id = session.id, .password = password};
    first = Client(executor, servers, options);
    co_await first.connected();
    Client second(std::move(first));
    const auto owned = co_await second.exists("/owned");
    check(owned && owned->ephemeral_owner == static_cast<std::int64_t>(session.id), "a session is taken up again");
    co_await second.close();
    const auto closed = co_await error_of(second.get("/"));
    check(second.state() == State::kClosed && closed == Errc::kClosed, "a closed client answers nothing");
}

asio::awaitable<void> program(std::string servers) {
    connection_strings();
    numbers();
    errors();
    names();
    auto client = co_await Client::connect(servers, Options{.session_timeout = 10s});
    co_await writes_and_reads(client);
    co_await client.remove("/a");
    co_await kinds_of_nodes(client);
    co_await identities(client);
    co_await several_at_once(client);
    co_await completion_tokens(client);
    co_await watches(client);
    const Reconfig change{.joining = "server.9=127.0.0.1:1:2;3", .leaving = "", .members = "", .version = -1};
    const auto refused = co_await error_of(client.reconfig(change, {.timeout = 10s}));
    check(static_cast<bool>(refused), "reconfig without reconfigEnabled: " + refused.message());
    co_await client.close();
    co_await sessions(servers);
}

}  // namespace

int main(int argc, char** argv) { return run_program(argc, argv, program); }
