#include "recipes/lock.hpp"

#include "recipes/waiting.hpp"

#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;

Lock::Lock(const client::Handle& client, std::string path, LockOptions options, Purpose purpose)
    : queue_(client, std::move(path), std::move(options)), purpose_(purpose) {}

asio::awaitable<Grant> Lock::acquire() { return queue_.win(purpose_); }

asio::awaitable<std::optional<Grant>> Lock::acquire_within(client::Millis limit) {
    return acquire_with_limit(queue_.handle(), limit, [this](Deadline end) { return queue_.win_until(purpose_, end); });
}

asio::awaitable<std::optional<Grant>> Lock::try_acquire() { return queue_.try_win(purpose_); }

asio::awaitable<std::vector<Participant>> Lock::contenders() { return queue_.participants(); }

}  // namespace zabd::recipes
