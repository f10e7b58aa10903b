// Runs the steps of SASL exchanges on a dedicated thread, because they read files and may block on a KDC.
//
// Bounds    Each exchange has at most one step in progress. Steps of destroyed exchanges are skipped.
// Threads   Used on the thread of the io_context. The destructor waits for the step that runs.
#pragma once

#include "base/system/worker.hpp"
#include "net/sasl/exchange.hpp"

#include <functional>
#include <memory>
#include <string>

namespace boost::asio {
class io_context;
}  // namespace boost::asio

namespace zabd::net {

class SaslWorker {
public:
    using OnStep = std::function<void(const Result<sasl::Step>& step)>;

    explicit SaslWorker(boost::asio::io_context& io) : io_(io) {}

    /// `done` is called by the io_context, unless the caller has released the exchange by then.
    void step(std::weak_ptr<sasl::Exchange> exchange, std::string token, OnStep done);

private:
    boost::asio::io_context& io_;
    Worker worker_{Worker::AtEnd::kDrop};
};

}  // namespace zabd::net
