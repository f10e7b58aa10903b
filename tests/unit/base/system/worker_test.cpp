#include "base/system/worker.hpp"

#include "tests/catch.hpp"

#include <atomic>
#include <future>
#include <vector>

namespace zabd {
namespace {

TEST_CASE("a worker runs its jobs in order on another thread", "[worker]") {
    std::vector<int> order;
    auto ran_on = std::this_thread::get_id();
    {
        Worker worker(Worker::AtEnd::kDrain);
        for (const int number : {1, 2, 3}) worker.post([&order, number] { order.push_back(number); });
        worker.post([&] { ran_on = std::this_thread::get_id(); });
    }
    CHECK(order == std::vector{1, 2, 3});
    CHECK(ran_on != std::this_thread::get_id());
}

TEST_CASE("the end of a worker wakes the job that sleeps, and drains or drops the others", "[worker]") {
    const auto at_end = GENERATE(Worker::AtEnd::kDrain, Worker::AtEnd::kDrop);
    std::promise<void> begun;
    bool woken = false;
    bool next_ran = false;
    {
        Worker worker(at_end);
        worker.post([&] {
            begun.set_value();
            woken = !worker.sleep(std::chrono::hours{1}) && worker.stopping();
        });
        worker.post([&] { next_ran = true; });
        begun.get_future().wait();
    }
    CHECK(woken);
    CHECK(next_ran == (at_end == Worker::AtEnd::kDrain));
}

TEST_CASE("a new job ends a sleep only if that is cancelled", "[worker]") {
    const bool cancel = GENERATE(false, true);
    const std::chrono::milliseconds duration{cancel ? 3'600'000 : 10};
    std::atomic<bool> checked = false;
    std::promise<bool> slept;
    Worker worker(Worker::AtEnd::kDrop);
    worker.post([&] { slept.set_value(worker.sleep(duration, [&] { return checked.exchange(true) && cancel; })); });
    while (!checked) std::this_thread::yield();
    worker.post([] {});
    CHECK(slept.get_future().get() == !cancel);
}

TEST_CASE("a worker without jobs ends, whether or not it was started", "[worker]") {
    Worker worker(Worker::AtEnd::kDrain);
    if (GENERATE(false, true)) worker.start();
    CHECK_FALSE(worker.stopping());
}

}  // namespace
}  // namespace zabd
