// Apache's C client has no recipes. These are the plainest ones of ZooKeeper's manual: they survive no lost reply, and a
// holder does not learn that it has lost its lock. An election is the same as a lock.
#include "tests/bench/recipe_drivers/workers.hpp"

#include <semaphore.h>
#include <zookeeper/zookeeper.h>

#include <array>
#include <map>
#include <span>
#include <string_view>

namespace zabd::bench {
namespace {

using Worker = ThreadWorker<zhandle_t*>;

/// False if the call has failed in the expected way.
bool succeeded(int code, int expected = ZOK) {
    require(code == ZOK || code == expected, zerror(code));
    return code == ZOK;
}

bool create(const Worker& worker, const std::string& path, int mode = ZOO_PERSISTENT, std::span<char> name = {}) {
    return succeeded(zoo_create(worker.client, path.c_str(), "0", 1, &ZOO_OPEN_ACL_UNSAFE, mode, name.data(),
                                static_cast<int>(name.size())),
                     ZNODEEXISTS);
}

void await_deletion(const Worker& worker, const std::string& path) {
    sem_t fired;
    sem_init(&fired, 0, 0);
    const auto fire = [](zhandle_t*, int, int, const char*, void* waiter) { sem_post(static_cast<sem_t*>(waiter)); };
    char data = 0;
    int size = 1;
    if (succeeded(zoo_wget(worker.client, path.c_str(), fire, &fired, &data, &size, nullptr), ZNONODE))
        sem_wait(&fired);
}

/// False: there is no earlier contender.
bool await_earlier_contender(const Worker& worker, std::string_view own) {
    String_vector children{};
    succeeded(zoo_get_children(worker.client, kPath.c_str(), 0, &children));
    std::string nearest;
    for (const std::string_view child : std::span(children.data, static_cast<std::size_t>(children.count)))
        if (nearest < child && child < own) nearest = child;
    deallocate_String_vector(&children);
    if (!nearest.empty()) await_deletion(worker, kPath + "/" + nearest);
    return !nearest.empty();
}

void lock(const Worker& worker) {
    create(worker, kPath);
    for (std::array<char, 64> own{};;) {
        create(worker, kPath + "/lock-", ZOO_EPHEMERAL_SEQUENTIAL, own);
        while (await_earlier_contender(worker, &own[kPath.size() + 1])) {
        }
        count();
        succeeded(zoo_delete(worker.client, own.data(), -1));
    }
}

void counter(const Worker& worker) {
    create(worker, kPath);
    for (;;) {
        std::array<char, 32> digits{};
        int size = digits.size() - 1;
        Stat stat{};
        succeeded(zoo_get(worker.client, kPath.c_str(), 0, digits.data(), &size, &stat));
        const auto next = std::to_string(std::stol(digits.data()) + 1);
        size = static_cast<int>(next.size());
        if (succeeded(zoo_set(worker.client, kPath.c_str(), next.data(), size, stat.version), ZBADVERSION)) count();
    }
}

const std::map<std::string, void (*)(const Worker&)> kRecipes{{"lock", lock}, {"election", lock}, {"counter", counter}};

}  // namespace
}  // namespace zabd::bench

int main(int count, char** words) {
    using namespace zabd::bench;
    const Load load(count, words);
    zoo_set_debug_level(ZOO_LOG_LEVEL_ERROR);
    constexpr auto kTimeoutMs = static_cast<int>(std::chrono::milliseconds(kSessionTimeout).count());
    std::vector<zhandle_t*> sessions(load.sessions());
    for (auto& session : sessions) {
        session = zookeeper_init(load.server.c_str(), nullptr, kTimeoutMs, nullptr, nullptr, 0);
        // By default it calls getaddrinfo() in each turn of its loop, which can cost more than all the rest.
        succeeded(zoo_set_servers_resolution_delay(session, -1));
    }
    run_threads(load, sessions, kRecipes.at(load.recipe));
}
