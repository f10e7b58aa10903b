#include "client/completion.hpp"

namespace zabd::client {

void run_soon(const boost::asio::any_completion_executor& executor, const boost::asio::any_io_executor& strand,
              std::move_only_function<void()> task) {
    using Strand = boost::asio::strand<boost::asio::any_io_executor>;
    const auto* own = strand.target<Strand>();
    boost::asio::post(own ? own->get_inner_executor() : strand, [executor, task = std::move(task)]() mutable {
        boost::asio::dispatch(executor, std::move(task));
    });
}

}  // namespace zabd::client
