#include "client/typed_call.hpp"

namespace zabd::client {

ErrorAsFailure::ErrorAsFailure(const Request& request)
    : description_{
          .op = request.op, .path = request.path, .operations = request.operations, .timeout = request.timeout} {}

std::exception_ptr ErrorAsFailure::to_exception(std::error_code error, const Engine* engine,
                                                std::optional<std::size_t> failed) const {
    return std::make_exception_ptr(Failure(for_handler(error), text_of(description_, engine, error, failed)));
}

void submit_call(const std::shared_ptr<Engine>& engine, Request&& request, std::unique_ptr<Call> call,
                 boost::asio::cancellation_slot slot) {
    std::shared_ptr<Protocol::Number> number;
    if (slot.is_connected()) {
        number = std::make_shared<Protocol::Number>(0);
        slot.assign([engine = std::weak_ptr(engine), number](boost::asio::cancellation_type) {
            if (const auto self = engine.lock())
                self->cancel(number, boost::system::error_code(boost::asio::error::operation_aborted));
        });
    }
    engine->submit(std::move(request), std::move(call), number);
}

}  // namespace zabd::client
