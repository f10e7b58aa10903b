// The requests that wait for one kind of news.
//
// Threads   Used on the admin thread only. The list and its entries may be destroyed in any order.
#pragma once

#include "net/http/http.hpp"

#include <cstdint>
#include <list>
#include <memory>

namespace zabd::admin {

class WaitList {
public:
    /// The request stays in the list as long as its entry exists.
    using Entry = std::shared_ptr<const void>;

    [[nodiscard]] Entry add(const http::Request& request) {
        const auto place = waiting_->insert(waiting_->end(), request.exchange);
        return {request.exchange, [waiting = waiting_, place](const void*) { waiting->erase(place); }};
    }
    void wake_all() {
        ++wakes_;
        for (auto* exchange : *waiting_) exchange->wake();
    }
    /// Tells a request whether it was woken for this news.
    [[nodiscard]] std::uint64_t wakes() const { return wakes_; }

private:
    std::uint64_t wakes_ = 0;
    std::shared_ptr<std::list<http::Exchange*>> waiting_ = std::make_shared<std::list<http::Exchange*>>();
};

}  // namespace zabd::admin
