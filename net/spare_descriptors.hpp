// The file descriptors that the client port does not use, and lends to the HTTP endpoint.
//
// Lending stops when two thirds of the port's descriptors are in use, so the last third is always for its clients.
//
// Threads   One thread lends, and one borrows. That third also absorbs what each has not yet seen of the other.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>

namespace zabd::net {

class SpareDescriptors {
public:
    struct Use {
        std::size_t used = 0;
        std::size_t max = 0;
    };
    void set_own_use(Use own) { lendable_ = own.max / 3 * 2 - std::min(own.used, own.max / 3 * 2); }
    [[nodiscard]] std::size_t lent() const { return lent_; }

    /// Sets the size of the loan. It can always shrink.
    [[nodiscard]] bool try_borrow(std::size_t total) {
        if (total > lent_ && total > lendable_) return false;
        lent_ = total;
        return true;
    }

private:
    std::atomic<std::size_t> lendable_ = 0;
    std::atomic<std::size_t> lent_ = 0;
};

}  // namespace zabd::net
