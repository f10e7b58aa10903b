// A replicated service. Each copy registers itself, and follows the configuration, its peers and the leader. The leader
// publishes a report with its fencing token. SIGTERM or Ctrl-C stops a copy, and the next one leads at once.
//
//     service SERVERS NAME
//     zabctl create /reporter/config weekly
#include <zabd/zabd.hpp>

#include <csignal>
#include <iostream>
#include <mutex>
#include <string>
#include <thread>

using namespace std::chrono_literals;
using namespace zabd::simple;

namespace {

void say(const std::string& line) { std::cout << line + '\n' << std::flush; }

/// Shared between the thread of its watch and the leader's loop.
class Config {
public:
    void set(const std::string& text) {
        const std::lock_guard lock(mutex_);
        text_ = text;
        say("config " + text);
    }
    std::string get() {
        const std::lock_guard lock(mutex_);
        return text_;
    }

private:
    std::mutex mutex_;
    std::string text_;
};

/// Call it before you start threads, so that they inherit the mask. The library's threads block signals anyway.
void cancel_on_signal(Cancellation stop) {
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);
    std::thread([signals, stop]() mutable {
        int signal = 0;
        sigwait(&signals, &signal);
        stop.cancel();
    }).detach();
}

void lead(Client& client, const Grant& leadership, Config& config, const Cancellation& stop) {
    const auto watch = leadership.watch([](GrantState state) {
        say(state == GrantState::kHeld ? "grant held" : state == GrantState::kLost ? "grant lost" : "grant uncertain");
    });
    for (; !stop.cancelled() && leadership.state() != GrantState::kLost; stop.sleep(200ms)) {
        if (!leadership.held()) continue;
        const auto report = std::to_string(leadership.token()) + " " + config.get();
        try {
            const auto stat = client.set(leadership, "/reporter/latest", report);  // refused unless we still lead
            say("wrote " + std::to_string(stat.version) + " " + report);
        } catch (const Error& error) {
            if (!error.is_retryable() && error.code() != Errc::kFenced) throw;
        }
    }
}

void serve(Client& client, const std::string& name, Cancellation& stop) {
    client.ensure_path("/reporter/latest");
    Config config;
    const auto settings =
        client.watch_value("/reporter/config", [&](const auto& node) { config.set(node ? node->data : "daily"); });

    ServiceRegistry registry(client, "/services");
    const auto registration = registry.announce({"reporter", name, "127.0.0.1", 8000});
    const auto peers = registry.watch("reporter", [](const auto& all) { say("peers " + std::to_string(all.size())); });

    Election election(client, "/reporter/leader", {name});
    const auto leaders =
        election.watch([](const auto& leader) { say("leader " + (leader ? leader->identifier : "none")); });
    while (!stop.cancelled()) {
        try {
            if (const auto leadership = election.lead(stop)) lead(client, *leadership, config, stop);
        } catch (const Error& error) {
            if (!error.is_retryable()) throw;
            stop.sleep(1s);
        }
    }
}

}  // namespace

int main(int argc, char** argv) try {
    Client client(argc > 1 ? argv[1] : "127.0.0.1:2181");  // first, so that a signal still ends this wait
    Cancellation stop;
    cancel_on_signal(stop);
    serve(client, argc > 2 ? argv[2] : "first", stop);
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
