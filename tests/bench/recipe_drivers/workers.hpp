// What the C++ drivers of `scripts/bench recipes` share. The drivers in other languages follow the same rules.
//
//     DRIVER SERVER RECIPE WORKERS NODES
//
// Each worker repeats one operation of the recipe for ever, and counts it. NODES is the number of nodes that the caller
// has put below kPath. At its first operation the driver prints a line. Then it reads a number, prints how many
// operations it did when it has done at least so many, and reads the next number. It ends with its input.
#pragma once

#include <algorithm>
#include <barrier>
#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <iostream>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace zabd::bench {

inline const std::string kPath = "/bench";
inline const std::string kCachedPath = kPath + "/0";
inline const std::string kService = "web";
inline constexpr std::chrono::minutes kSessionTimeout{10};  // so that no ping is counted
inline constexpr std::chrono::milliseconds kGiveUpAfter{1};
inline constexpr std::size_t kSessionsMax = 100;
inline constexpr std::size_t kLeases = 5;
inline constexpr std::size_t kWriterEvery = 5;
inline constexpr int kPriorities = 10;
inline constexpr std::size_t kLookupsAtOnce = 1000;  // count() costs more than a lookup

inline void require(bool condition, const char* complaint) {
    if (condition) return;
    std::cerr << complaint << '\n';
    std::_Exit(1);
}

struct Load {
    Load(int count, char** words) {
        require(count == 5, "usage: DRIVER SERVER RECIPE WORKERS NODES");
        server = words[1];
        recipe = words[2];
        workers = std::stoul(words[3]);
        nodes = std::stoul(words[4]);
    }
    [[nodiscard]] std::size_t sessions() const { return std::min(workers, kSessionsMax); }

    std::string server;
    std::string recipe;
    std::size_t workers = 0;
    std::size_t nodes = 0;
};

/// Blocks all workers while the caller reads its counters. Call it while holding a grant, so that the rivals stay queued.
inline void count(std::size_t operations = 1) {
    static std::mutex mutex;
    static std::size_t done = 0;
    static std::size_t wanted = 0;
    const std::scoped_lock lock(mutex);
    done += operations;
    if (done < wanted) return;
    std::cout << done << '\n' << std::flush;
    done = 0;
    if (!(std::cin >> wanted)) std::_Exit(0);
}

[[noreturn]] void repeat_lookup(const auto& succeeds) {
    for (;; count(kLookupsAtOnce))
        for (std::size_t i = 0; i < kLookupsAtOnce; ++i) require(succeeds(), "a lookup has failed");
}

template <class Session>
struct ThreadWorker {
    const Load& load;
    Session& client;
    std::size_t number;
    std::barrier<>& all;
};

/// Gives each worker a thread. They start together.
template <class Session>
void run_threads(const Load& load, std::vector<Session>& sessions, void (*work)(const ThreadWorker<Session>&)) {
    std::barrier all(static_cast<std::ptrdiff_t>(load.workers));
    std::vector<std::jthread> threads;
    for (std::size_t number = 0; number < load.workers; ++number) {
        threads.emplace_back([&, number] {
            all.arrive_and_wait();
            work({load, sessions[number % sessions.size()], number, all});
        });
    }
}

}  // namespace zabd::bench
