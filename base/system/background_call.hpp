// Calls a function that may hang, on a thread that nobody joins. The caller decides how long it waits for the result.
//
// Use       The function must own all that it uses. Copies of the object share the call.
// Bounds    A call that hangs keeps its thread. So a caller that repeats one starts the next only after done().
// Errors    result() rethrows what the function has thrown. At the limit of threads, the constructor calls it itself.
#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <utility>

namespace zabd {

/// While this is true, the process may end only by std::_Exit: a call could use an object that exit() destroys.
[[nodiscard]] bool background_calls_run();
/// For BackgroundCall.
void start_background_call(const std::function<void()>& call);

template <class Value>
class BackgroundCall {
public:
    using Duration = std::chrono::steady_clock::duration;

    explicit BackgroundCall(std::function<Value()> call) {
        const auto task = std::make_shared<std::packaged_task<Value()>>(std::move(call));
        result_ = task->get_future().share();
        start_background_call([task] { (*task)(); });
    }

    [[nodiscard]] bool done() const { return done_within({}); }
    /// Waits until the call has returned, but not beyond this time after its beginning.
    [[nodiscard]] bool done_within(Duration time) const {
        return result_.wait_until(began_ + time) == std::future_status::ready;
    }
    [[nodiscard]] Duration age() const { return std::chrono::steady_clock::now() - began_; }
    /// Waits without a limit.
    [[nodiscard]] const Value& result() const { return result_.get(); }

private:
    std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
    std::shared_future<Value> result_;
};

}  // namespace zabd
