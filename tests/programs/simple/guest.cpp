// What programs do to the process in which the library runs. tests/e2e/test_simple_library.py runs each scenario.
//
//     guest SCENARIO SERVER [CA CERTIFICATE]        with these files: TLS and SASL
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include <zabd/zabd.hpp>

#include <atomic>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <thread>

#define EXPECT(condition) ((condition) ? void() : fail(__LINE__, #condition))

namespace {

using namespace zabd::simple;

const char* server = nullptr;
Options options;

void fail(int line, const char* condition) {
    std::fprintf(stderr, "line %d: %s\n", line, condition);
    ::_exit(1);
}

void await(const std::function<bool()>& condition) {
    while (!condition()) ::usleep(1000);
}

bool fails_with(Errc code, const std::function<void()>& call) {
    try {
        call();
    } catch (const Error& error) {
        return error.code() == code;
    }
    return false;
}

/// The wait status of a child that does this and exits normally.
int status_of_child(const std::function<void()>& work) {
    const pid_t child = ::fork();
    if (child == 0) {
        ::alarm(60);
        work();
        std::exit(0);
    }
    int status = -1;
    ::waitpid(child, &status, 0);
    return status;
}

/// Zero if there is none.
int connected_socket() {
    for (int descriptor = 3; descriptor < 64; ++descriptor) {
        sockaddr peer{};
        socklen_t size = sizeof peer;
        if (::getpeername(descriptor, &peer, &size) == 0) return descriptor;
    }
    return 0;
}

/// Destroyed after all that is first used in main().
struct Service {
    void start(const std::function<void(const Event&)>& callback = [](const Event&) {}) {
        client.emplace(server, options);
        node = client->create("/guest-", "", Mode::kPersistentSequential);
        lock.emplace(*client, node + "-lock");
        grant = lock->acquire();
        watch = client->watch(node, callback);
    }
    ~Service() {
        if (at_exit) at_exit();
    }

    std::function<void()> at_exit;
    std::string node;
    std::optional<Client> client;
    std::optional<Lock> lock;
    std::optional<Grant> grant;
    std::optional<Watch> watch;
} service;

void blocks_signals_late() {
    service.start();
    for (const int number : {SIGTERM, SIGINT, SIGHUP, SIGUSR1}) {
        sigset_t one, before;
        ::sigemptyset(&one);
        ::sigaddset(&one, number);
        ::pthread_sigmask(SIG_BLOCK, &one, &before);
        EXPECT(::sigismember(&before, number) == 0);
        ::kill(::getpid(), number);
        service.client->sync();
        EXPECT(::sigwaitinfo(&one, nullptr) == number);
    }
}

void uses_inherited_objects() {
    auto& client = *service.client;
    EXPECT(connected_socket() == 0);
    EXPECT(client.state() == State::kClosed && client.session_id() == 0 && !service.grant->held());
    EXPECT(fails_with(Errc::kClosed, [&] { client.get("/"); }));
    EXPECT(fails_with(Errc::kClosed, [&] { (void)client.watch("/", [](const Event&) {}); }));
    EXPECT(fails_with(Errc::kClosed, [&] { (void)service.lock->acquire(); }));
    EXPECT(fails_with(Errc::kClosed, [&] { Barrier(client, "/barrier").wait(); }));
    service.grant->release();
    client.close();
}

void forks() {
    static std::atomic<int> log_lines = 0, events = 0;
    options.log = [](const std::string&) { ++log_lines; };
    service.start([](const Event&) { ++events; });
    const int lines_before = log_lines;
    // The new objects replace the inherited ones, and their threads reuse the stacks of the parent's.
    EXPECT(status_of_child([] { service.start(); }) == 0);

    std::atomic<bool> done = false;
    std::thread busy([&] {  // so that some children inherit locked mutexes
        while (!done) service.client->get("/");
    });
    for (int child = 0; child < 20; ++child) EXPECT(status_of_child(uses_inherited_objects) == 0);
    done = true;
    busy.join();
    service.client->set(*service.grant, service.node, "still held");
    await([] { return events == 1; });
    EXPECT(log_lines == lines_before);
}

void starts_programs() {
    static std::atomic<int> status = -1;
    service.start([](const Event&) { status = status_of_child([] { std::raise(SIGTERM); }); });
    EXPECT(std::system(("test ! -e /proc/self/fd/" + std::to_string(connected_socket())).c_str()) == 0);
    service.client->set(service.node, "");
    await([] { return status != -1; });
    EXPECT(status == SIGTERM);
}

void works_at_exit() {
    service.start();
    service.at_exit = [] {
        auto& client = *service.client;
        service.grant->release();
        EXPECT(fails_with(Errc::kFenced, [&] { client.set(*service.grant, service.node, ""); }));
        EXPECT(fails_with(Errc::kNodeExists, [&] { client.create(service.node); }));
        Client(server, options).set(service.lock->acquire(), service.node, "stopped");
    };
    service.at_exit();  // constructs the library's static objects after ours
}

/// `trigger` makes a callback run.
void exits_in_callback(bool of_watch, const std::function<void()>& trigger) {
    static std::atomic<bool> armed = false, idle = false;
    const auto leave = [](const auto&) {
        if (!armed) return;
        await([] { return idle.load(); });
        std::exit(0);
    };
    if (!of_watch) options.log = leave;
    of_watch ? service.start(leave) : service.start();
    armed = true;
    trigger();
    idle = true;
    for (;;) ::pause();
}

void throws_in_watch() {
    static std::atomic<int> events = 0;
    service.start([](const Event&) {
        if (++events == 1) service.client->get("/none");
        if (events == 2) throw 7;
    });
    for (int write = 0; write < 3; ++write) service.client->set(service.node, "");
    await([] { return events == 3; });
}

void handles_exceptions() {
    options.log = [](const std::string&) { throw std::runtime_error("no log"); };
    options.on_callback_error = [](const std::exception_ptr& error) {
        try {
            std::rethrow_exception(error);
        } catch (const std::exception& known) {
            std::puts(known.what());
        }
    };
    throws_in_watch();
}

}  // namespace

int main(int argc, char** argv) {
    server = argv[2];
    options.session_timeout = options.connect_timeout = std::chrono::minutes(1);
    if (argc > 3) {
        options.tls = Tls{argv[3], argv[4]};
        options.sasl = Sasl{false, "ann", "secret"};
    }
    const std::pair<std::string_view, void (*)()> scenarios[] = {
        {"blocks_signals_late", blocks_signals_late},
        {"forks", forks},
        {"starts_programs", starts_programs},
        {"works_at_exit", works_at_exit},
        {"exits_in_watch", [] { exits_in_callback(true, [] { service.client->set(service.node, ""); }); }},
        {"exits_in_log", [] { exits_in_callback(false, [] { ::shutdown(connected_socket(), SHUT_RDWR); }); }},
        {"throws_in_watch", throws_in_watch},
        {"handles_exceptions", handles_exceptions}};
    for (const auto& [name, scenario] : scenarios) {
        if (name != argv[1]) continue;
        scenario();
        return 0;
    }
    return 2;
}
