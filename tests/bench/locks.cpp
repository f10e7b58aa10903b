// Our side of tests/bench/lock_figures.py. Locks.java does the same with Curator.
//
//     zabd-bench-locks SERVERS SESSION_MS lead                       prints "stands", then "leads", and runs on
//     zabd-bench-locks SERVERS SESSION_MS CONTENDERS WARM_UP SECONDS   prints the hand-overs per second
//
// Each contender has a thread and a session of its own, and releases the lock as soon as it has it.
#include "recipes/simple/zabd.hpp"

#include <atomic>
#include <chrono>
#include <exception>
#include <iostream>
#include <string>
#include <thread>
#include <vector>

namespace {

using namespace zabd::simple;
using Seconds = std::chrono::duration<double>;

[[noreturn]] void lead(const Client& client) {
    Election election(client, "/bench-leader");
    std::cout << "stands" << std::endl;
    const auto leadership = election.lead();
    std::cout << "leads" << std::endl;
    for (;;) std::this_thread::sleep_for(std::chrono::hours(1));
}

double hand_overs_per_second(const std::string& servers, const Options& options, int contenders, Seconds warm_up,
                             Seconds time) {
    std::atomic<long> hand_overs = 0;
    std::atomic<int> holder = -1;
    std::vector<std::jthread> threads;
    for (int own = 0; own < contenders; ++own) {
        threads.emplace_back([&, own, client = Client(servers, options)](const std::stop_token& stop) {
            Lock lock(client, "/bench-lock");
            while (!stop.stop_requested()) {
                auto grant = lock.acquire();
                if (holder.exchange(own) != own) ++hand_overs;
                grant.release();
            }
        });
    }
    std::this_thread::sleep_for(warm_up);
    const long before = hand_overs;
    const auto begin = std::chrono::steady_clock::now();
    do {
        std::this_thread::sleep_for(time);
    } while (contenders > 1 && hand_overs == before);  // a stall may take the whole time
    return static_cast<double>(hand_overs - before) / Seconds(std::chrono::steady_clock::now() - begin).count();
}

}  // namespace

int main(int argc, char** argv) try {
    const std::vector<std::string> words(argv + 1, argv + argc);
    const Options options{.session_timeout = Millis(std::stol(words.at(1)))};
    if (words.at(2) == "lead") lead(Client(words[0], options));
    std::cout << hand_overs_per_second(words[0], options, std::stoi(words[2]), Seconds(std::stod(words.at(3))),
                                       Seconds(std::stod(words.at(4))))
              << '\n';
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
