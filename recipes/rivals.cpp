#include "recipes/rivals.hpp"

#include "recipes/attempts.hpp"

#include <random>
#include <utility>

namespace zabd::recipes {

namespace {

constexpr client::Millis kLingerTime{20};

boost::asio::awaitable<void> keep_for_a_moment(std::shared_ptr<void> state) {
    co_await pause_for(kLingerTime);
    state.reset();
}

}  // namespace

Duration random_up_to(Duration limit) {
    thread_local std::minstd_rand random(std::random_device{}());
    return Duration(std::uniform_int_distribution<Duration::rep>(0, limit.count())(random));
}

void linger(const client::Handle& client, const boost::asio::any_io_executor& executor, std::shared_ptr<void> state) {
    run_reported(client, executor, keep_for_a_moment(std::move(state)));
}

}  // namespace zabd::recipes
