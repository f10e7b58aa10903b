#include "recipes/simple/callback_pool.hpp"

#include "client/process.hpp"

#include <chrono>
#include <condition_variable>
#include <deque>
#include <map>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

namespace zabd::simple {

/// Shared with the threads. So a forked child, in which they never end, does not destroy it.
class CallbackPool::Workers : public std::enable_shared_from_this<Workers> {
public:
    explicit Workers(std::shared_ptr<client::ClientThread> client) : client_(std::move(client)) {}

    void start() {
        const std::scoped_lock lock(mutex_);
        if (threads_.empty()) add_thread();
    }

    void submit(std::function<void()> task, Priority priority) {
        const std::scoped_lock lock(mutex_);
        priority == Priority::kUrgent ? tasks_.push_front(std::move(task)) : tasks_.push_back(std::move(task));
        changed_.notify_one();
    }

    void stop() {
        if (client_->inherited()) return;
        std::unique_lock lock(mutex_);
        stopping_ = true;
        auto threads = std::exchange(threads_, {});
        lock.unlock();
        changed_.notify_all();
        for (auto& [id, thread] : threads) id == std::this_thread::get_id() ? thread.detach() : thread.join();
    }

private:
    using Clock = std::chrono::steady_clock;
    static constexpr std::chrono::milliseconds kPatience{2};
    static constexpr std::chrono::seconds kSurplusLife{1};

    void add_thread() {
        auto thread = client::start_thread([self = shared_from_this()] { self->work(); });
        const auto id = thread.get_id();
        threads_.emplace(id, std::move(thread));
    }

    void work() {
        std::unique_lock lock(mutex_);
        while (await_turn(lock)) {
            while (!tasks_.empty()) {
                auto task = take_task();
                lock.unlock();
                task();
                if (client_->inherited()) {  // the task has forked, and this is the child's only thread
                    client::immortal<std::shared_ptr<Workers>>(shared_from_this());
                    return;
                }
                task = nullptr;
                lock.lock();
                --busy_;
            }
        }
        if (!stopping_) threads_.extract(std::this_thread::get_id()).mapped().detach();
    }

    /// False: this thread should end.
    bool await_turn(std::unique_lock<std::mutex>& lock) {
        for (const auto end = Clock::now() + kSurplusLife; !stopping_;) {
            if (!tasks_.empty()) {
                if (busy_ == 0 || Clock::now() >= last_begin_ + kPatience) return true;
                changed_.wait_until(lock, last_begin_ + kPatience);
            } else if (threads_.size() - busy_ <= 2) {
                changed_.wait(lock);
            } else {
                if (Clock::now() >= end) break;
                changed_.wait_until(lock, end);
            }
        }
        return false;
    }

    std::function<void()> take_task() {
        auto task = std::move(tasks_.front());
        tasks_.pop_front();
        ++busy_;
        try {
            if (busy_ == threads_.size()) add_thread();
        } catch (const std::system_error&) {  // NOLINT(bugprone-empty-catch): at the limit of threads, tasks wait
        }
        last_begin_ = Clock::now();
        if (!tasks_.empty()) changed_.notify_one();
        return task;
    }

    std::shared_ptr<client::ClientThread> client_;
    std::mutex mutex_;
    std::condition_variable changed_;
    std::deque<std::function<void()>> tasks_;
    std::map<std::thread::id, std::thread> threads_;
    std::size_t busy_ = 0;
    Clock::time_point last_begin_;
    bool stopping_ = false;
};

CallbackPool::CallbackPool(std::shared_ptr<client::ClientThread> client)
    : workers_(std::make_shared<Workers>(std::move(client))) {}

CallbackPool::~CallbackPool() { workers_->stop(); }

void CallbackPool::start() { workers_->start(); }

void CallbackPool::submit(std::function<void()> task, Priority priority) {
    workers_->submit(std::move(task), priority);
}

}  // namespace zabd::simple
