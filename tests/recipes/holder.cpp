// Holds a lock and a watch with <zabd/zabd.hpp>, and says how they end (tests/e2e/test_client_tokens.py).
//
//     zabd-recipes-holder LOCK bundle DIRECTORY
//     zabd-recipes-holder LOCK token SERVERS           the token is the first line of standard input
//     zabd-recipes-holder LOCK token-file SERVERS FILE
//
// For each further line, it says whether it holds the lock, and reads the lock's node.
#include "recipes/simple/zabd.hpp"

#include <fmt/format.h>

#include <cstdio>
#include <iostream>
#include <string>
#include <utility>
#include <vector>

namespace {

using namespace zabd::simple;

void say(const std::string& line) {
    fmt::print("{}\n", line);
    std::fflush(stdout);
}

void attempt(const std::string& name, const std::function<void()>& work) {
    try {
        work();
        say(name + " ok");
    } catch (const Error& error) {
        say(fmt::format("{} {} {}", name, std::to_underlying(error.code()), error.what()));
    }
}

Client connect(const std::vector<std::string>& words) {
    Options options;
    options.on_callback_error = [](const auto& thrown) { attempt("watch", [&] { std::rethrow_exception(thrown); }); };
    if (words.at(1) == "bundle") return Client::from_bundle(words.at(2), options);
    if (words.at(1) == "token") std::getline(std::cin, options.token.emplace());
    if (words.at(1) == "token-file") options.token_file = words.at(3);
    return Client(words.at(2), options);
}

void hold(const std::vector<std::string>& words) {
    auto client = connect(words);
    const auto& path = words.at(0);
    const auto grant = Lock(client, path).acquire();
    const auto states = grant.watch([](GrantState state) {
        say(state == GrantState::kHeld ? "grant held" : state == GrantState::kLost ? "grant lost" : "grant uncertain");
    });
    const auto changes = client.watch_value(path, [](const auto&) {});
    say("acquired");
    for (std::string line; std::getline(std::cin, line);)
        attempt(fmt::format("held={} get", grant.held()), [&] { client.get(path); });
}

}  // namespace

int main(int count, char** arguments) {
    attempt("end", [&] { hold({arguments + 1, arguments + count}); });
}
