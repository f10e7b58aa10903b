#include "admin/ask.hpp"

#include "server/system/process.hpp"

#include <boost/asio/async_result.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace zabd::admin {

namespace asio = boost::asio;

asio::awaitable<void> begin_on_core(server::Queries& queries, BeginQuery begin) {
    auto initiation = [&queries, &begin](auto handler) {
        const auto executor = handler.get_executor();
        Resume resume = [handler = std::move(handler), work = asio::make_work_guard(executor)]() mutable {
            asio::post(std::move(handler));
        };
        // After the other sockets that are ready, so that the core thread is woken once for all their queries.
        asio::post(executor, [&queries, &begin, resume = std::move(resume)]() mutable {
            queries.ask([begin = std::move(begin), resume = std::move(resume)](
                            server::CommandContext& context) mutable { begin(context, std::move(resume)); });
        });
    };
    co_await asio::async_initiate<const asio::use_awaitable_t<>, void()>(std::move(initiation), asio::use_awaitable);
}

asio::awaitable<void> run_on_core(server::Queries& queries, server::Queries::Query query) {
    return begin_on_core(queries, [query = std::move(query)](server::CommandContext& context, Resume resume) mutable {
        query(context);
        resume();
    });
}

asio::awaitable<ServerReading> state_of(server::Queries& queries) {
    auto query = [](server::QueryContext& context) {
        return ServerReading{context.core().inspect().status(), context.stats()};
    };
    auto state = co_await ask(queries, std::move(query));
    state.stats.descriptors_open = server::open_descriptors();
    co_return state;
}

}  // namespace zabd::admin
