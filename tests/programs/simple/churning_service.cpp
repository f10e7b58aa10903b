// A service for tests/e2e/test_service_churn.py. Argument: SERVERS.
//
// Reads lines "VERB ID ADDRESS PORT", and prints "done" after each. Also prints "session ID" for each connection, and
// "list ID@ADDRESS:PORT..." for each list that its watch reports.
#include <zabd/zabd.hpp>

#include <iostream>
#include <map>
#include <mutex>

namespace {

using namespace zabd::simple;
using Nodes = std::map<std::string, EphemeralNode>;

void print(const std::string& line) {
    static std::mutex mutex;
    const std::lock_guard lock(mutex);
    std::cout << line << '\n' << std::flush;
}

void print_list(const std::vector<ServiceInstance>& instances) {
    std::string line = "list";
    for (const auto& one : instances)
        line += ' ' + one.id + '@' + one.address + ':' + std::to_string(one.port.value_or(0));
    print(line);
}

/// False: try again.
bool execute(const std::string& verb, const ServiceInstance& instance, ServiceRegistry& registry, Nodes& nodes) {
    try {
        if (verb == "announce") nodes.emplace(instance.id, registry.announce(instance));
        if (verb == "reannounce") nodes.at(instance.id) = registry.announce(instance);
        if (verb == "update") registry.update(nodes.at(instance.id), instance);
        if (verb == "remove") nodes.at(instance.id).remove();
        if (verb == "remove" || verb == "destroy") nodes.erase(instance.id);
        return true;
    } catch (const Error& error) {
        if (!error.is_retryable()) throw;
        return false;
    }
}

}  // namespace

int main(int, char** argv) {
    Options options;
    options.session_timeout = std::chrono::seconds(3);
    options.on_background_error = [](const Error& error) { print(std::string("error ") + error.what()); };
    const Client client(argv[1], options);
    const auto states = client.watch_state([&](State state) {
        if (state == State::kConnected) print("session " + std::to_string(client.session_id()));
    });
    ServiceRegistry registry(client, "/services");
    const auto lists = registry.watch("web", print_list);

    Nodes nodes;
    ServiceInstance instance{"web"};
    for (std::string verb; std::cin >> verb >> instance.id >> instance.address >> instance.port.emplace();) {
        while (!execute(verb, instance, registry, nodes)) print("retry");
        print("done");
    }
}
