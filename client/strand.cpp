#include "client/strand.hpp"

#include <boost/asio/strand.hpp>

namespace zabd::client {
namespace {

namespace asio = boost::asio;
using ContextExecutor = asio::io_context::executor_type;

/// The mark of declare_single_threaded().
struct SingleThreaded final : asio::execution_context::service {
    using key_type = SingleThreaded;
    static inline asio::execution_context::id id;

    explicit SingleThreaded(asio::execution_context& context) : service(context) {}
    void shutdown() override {}
};

}  // namespace

void declare_single_threaded(asio::io_context& context) { asio::make_service<SingleThreaded>(context); }

asio::any_io_executor strand_of(const asio::any_io_executor& executor) {
    const auto* of_context = executor.target<ContextExecutor>();
    if (of_context == nullptr) return asio::make_strand(executor);
    if (asio::has_service<SingleThreaded>(of_context->context())) return executor;
    return asio::make_strand(*of_context);
}

asio::any_io_executor outside_of(const asio::any_io_executor& strand) {
    if (const auto* own = strand.target<asio::strand<ContextExecutor>>()) return own->get_inner_executor();
    if (const auto* own = strand.target<asio::strand<asio::any_io_executor>>()) return own->get_inner_executor();
    return strand;
}

}  // namespace zabd::client
