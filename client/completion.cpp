#include "client/completion.hpp"

#include "client/strand.hpp"

namespace zabd::client {

void run_soon(const boost::asio::any_completion_executor& executor, const boost::asio::any_io_executor& strand,
              std::move_only_function<void()> task) {
    boost::asio::post(outside_of(strand), [executor, task = std::move(task)]() mutable {
        boost::asio::dispatch(executor, std::move(task));
    });
}

}  // namespace zabd::client
