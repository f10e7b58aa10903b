#include "net/sasl_worker.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include <utility>

namespace zabd::net {

namespace asio = boost::asio;

void SaslWorker::step(std::weak_ptr<sasl::Exchange> exchange, std::string token, OnStep done) {
    worker_.post([&io = io_, exchange = std::move(exchange), token = std::move(token), done = std::move(done)] {
        auto held = exchange.lock();
        if (!held) return;
        auto next = held->step(token);
        held.reset();  // first, so that only the caller can still have it
        asio::post(io, [exchange, done, next = std::move(next)] {
            if (!exchange.expired()) done(next);
        });
    });
}

}  // namespace zabd::net
