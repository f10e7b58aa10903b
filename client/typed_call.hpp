// Connects a typed completion handler to the engine: decodes the reply into the handler's result type, and converts the
// error into an error code or an exception.
#pragma once

#include "client/answers.hpp"
#include "client/completion.hpp"
#include "client/engine.hpp"
#include "client/error.hpp"
#include "client/request_description.hpp"

#include <boost/asio/any_completion_handler.hpp>
#include <boost/asio/associated_cancellation_slot.hpp>
#include <boost/asio/cancellation_type.hpp>
#include <boost/asio/error.hpp>

#include <cstddef>
#include <exception>
#include <memory>
#include <optional>
#include <string_view>
#include <system_error>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

namespace zabd::client {

/// Converts an error to the error code that most handlers take.
class ErrorAsCode {
public:
    explicit ErrorAsCode(const Request& /*request*/) {}
    [[nodiscard]] boost::system::error_code operator()(std::error_code error, const auto&... /*context*/) const {
        return for_handler(error);
    }
};

/// Converts an error to the exception that a coroutine throws. Its text names the operation.
class ErrorAsFailure {
public:
    explicit ErrorAsFailure(const Request& request);

    [[nodiscard]] std::exception_ptr operator()(std::error_code error, const Engine* engine,
                                                const auto&... result) const {
        return error ? to_exception(error, engine, failed_index(result...)) : nullptr;
    }

private:
    [[nodiscard]] std::exception_ptr to_exception(std::error_code error, const Engine* engine,
                                                  std::optional<std::size_t> failed) const;
    static std::optional<std::size_t> failed_index(const auto&... /*result*/) { return std::nullopt; }
    static std::optional<std::size_t> failed_index(const std::vector<MultiResult>& results) {
        return failed_operation(results);
    }

    RequestDescription description_;
};

template <class Error>
using ErrorConverter = std::conditional_t<std::is_same_v<Error, std::exception_ptr>, ErrorAsFailure, ErrorAsCode>;

template <class Signature>
class TypedCall;

/// A call whose handler takes one result or none.
template <class Error, class... Results>
class TypedCall<void(Error, Results...)> final : public Call {
public:
    using Handler = boost::asio::any_completion_handler<void(Error, Results...)>;

    TypedCall(std::shared_ptr<Engine> engine, const Request& request, Handler handler)
        : engine_(std::move(engine)), convert_error_(request), handler_(std::move(handler)) {}

    void finish(std::error_code error, std::string_view body) override {
        std::tuple<Results...> results;
        const auto finish_with = [&](Results&... result) {
            ((error = read_answer(error, body, engine_->chroot(), result)), ...);
            const auto converted = convert_error_(error, engine_.get(), result...);
            complete(std::move(handler_), engine_->executor(), converted, std::move(result)...);
        };
        std::apply(finish_with, results);
    }

private:
    std::shared_ptr<Engine> engine_;
    ErrorConverter<Error> convert_error_;
    Handler handler_;
};

/// Completes the handler with kClosed, because the client no longer exists.
template <class Error, class... Results>
void refuse(const Engine::Executor& executor, const Request& request,
            boost::asio::any_completion_handler<void(Error, Results...)> handler) {
    const auto error = ErrorConverter<Error>(request)(Errc::kClosed, static_cast<const Engine*>(nullptr));
    complete(std::move(handler), executor, error, Results()...);
}

/// Submits the request, and lets the slot cancel it.
void submit_call(const std::shared_ptr<Engine>& engine, Request&& request, std::unique_ptr<Call> call,
                 boost::asio::cancellation_slot slot);

template <class Signature>
void submit_as(const std::shared_ptr<Engine>& engine, Request request,
               boost::asio::any_completion_handler<Signature> handler) {
    const auto slot = boost::asio::get_associated_cancellation_slot(handler);
    std::unique_ptr<Call> call(new TypedCall<Signature>(engine, request, std::move(handler)));
    submit_call(engine, std::move(request), std::move(call), slot);
}

}  // namespace zabd::client
