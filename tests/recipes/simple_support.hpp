// What the tests of <zabd/zabd.hpp> share.
#pragma once

#include "recipes/simple/zabd.hpp"
#include "tests/recipes/support.hpp"

#include <condition_variable>
#include <mutex>

namespace zabd::simple::tests {

using namespace std::chrono_literals;
using recipes::tests::Site;
using waiting::kTimeMax;

template <class Work>
std::optional<Errc> refusal_of(Work work) {
    try {
        (void)work();
    } catch (const Error& error) {
        return error.code();
    }
    return std::nullopt;
}

inline bool comes_true(const std::function<bool()>& holds) {
    boost::asio::io_context idle;
    return waiting::run_until(idle, holds);
}

class Heard {
public:
    void add(const std::string& text) {
        const std::scoped_lock lock(mutex_);
        texts_.push_back(text);
        changed_.notify_all();
    }
    std::vector<std::string> await(std::size_t count) {
        std::unique_lock lock(mutex_);
        changed_.wait_for(lock, kTimeMax, [&] { return texts_.size() >= count; });
        return texts_;
    }

private:
    std::mutex mutex_;
    std::condition_variable changed_;
    std::vector<std::string> texts_;
};

}  // namespace zabd::simple::tests
