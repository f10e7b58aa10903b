// The memory budget that all HTTP requests share: for bodies, handlers' working memory, and unsent responses.
//
// Use       First reserve() what the request will need, which may wait. use() accounts for an allocation and never
//           waits: beyond the reservation it takes free budget, or throws. Everything is released once the response is
//           sent.
// Threads   the server's thread only.
//
// Large reservations leave a quarter of the budget to small ones. Tiny ones, such as those of health checks, are always
// granted. Memory that becomes free goes to the waiting requests that need least, and wakes no others.
#pragma once

#include <boost/asio/awaitable.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <stdexcept>

namespace zabd::http {

struct NoMemory : std::runtime_error {
    explicit NoMemory(bool is_transient);
    bool transient;  // true: retryable. false: this request alone exceeds the budget
};

struct MemoryPool {
    std::size_t bytes_max = SIZE_MAX / 2;
    std::chrono::milliseconds wait_max{0};
    std::size_t bytes_reserved = 0;
    std::size_t bytes_used = 0;  // part of bytes_reserved; the rest may not be allocated yet
    /// By the free bytes that each needs. The function tries to reserve them, and if so wakes its request.
    std::multimap<std::size_t, std::function<bool()>> waiting{};

    void set_limit(std::size_t bytes);
    void serve_waiting();
};

/// The share of one request.
class Reservation {
public:
    static constexpr std::size_t kTinyBytes = 16 << 10;
    static constexpr std::size_t kSmallBytes = 512 << 10;

    explicit Reservation(std::shared_ptr<MemoryPool> pool = std::make_shared<MemoryPool>()) : pool_(std::move(pool)) {}
    ~Reservation() { reset(0); }
    Reservation(const Reservation&) = delete;
    Reservation& operator=(const Reservation&) = delete;

    /// Reserves `bytes` beyond those in use. False: the budget does not allow it now.
    [[nodiscard]] bool try_reserve(std::size_t bytes);
    /// The same, but throws NoMemory.
    void reserve_now(std::size_t bytes);
    /// The same, after waiting for up to MemoryPool::wait_max. Meanwhile it keeps only what is in use.
    boost::asio::awaitable<void> reserve(std::size_t bytes);
    void use(std::size_t bytes) {
        reserve_now(bytes);
        set_used(used_ + bytes);
    }
    /// Keeps at most `bytes` beyond those in use.
    void trim(std::size_t bytes) { resize(std::min(reserved_, used_ + bytes)); }
    /// From now on the request has exactly `bytes`. Throws NoMemory.
    void keep(std::size_t bytes) {
        set_used(0);
        reserve_now(bytes);
        reset(bytes);
    }
    /// The same, even if that exceeds the budget.
    void reset(std::size_t bytes) {
        set_used(bytes);
        resize(bytes);
    }

    /// The most that one request can have.
    [[nodiscard]] std::size_t bytes_max() const { return pool_->bytes_max / 4 * 3; }

private:
    [[nodiscard]] bool could_fit(std::size_t bytes) const { return used_ + bytes <= bytes_max(); }
    void resize(std::size_t bytes);
    void set_used(std::size_t bytes);

    std::shared_ptr<MemoryPool> pool_;
    std::size_t reserved_ = 0;
    std::size_t used_ = 0;  // part of reserved_
};

}  // namespace zabd::http
