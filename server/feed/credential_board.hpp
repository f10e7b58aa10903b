// The ensemble's credentials as this member has applied them, for the threads that check callers: TLS and HTTP.
//
// Order     A change is here before any output of the batch that applied it, such as the end of a read barrier.
// Threads   view() is thread-safe. Only the core thread publishes and subscribes.
#pragma once

#include "core/inspect/inspect.hpp"
#include "znode/credential_table.hpp"

#include <functional>
#include <mutex>
#include <utility>
#include <vector>

namespace zabd::server {

class CredentialBoard {
public:
    struct View {
        znode::CredentialTable table;
        bool is_current = false;  // see core::Inspector::KnownCredentials
    };

    [[nodiscard]] View view() const {
        const std::lock_guard lock(mutex_);
        return view_;
    }

    /// `on_change` is called on the core thread after each change, and must not give the core an input. What it uses has
    /// to last as long as the core runs.
    void subscribe(std::function<void()> on_change) { subscribers_.push_back(std::move(on_change)); }

    void publish(const core::Inspector& member) {
        const auto known = member.credentials();
        if (!known || (known->table.is_same(view_.table) && known->are_current == view_.is_current)) return;
        {
            const std::lock_guard lock(mutex_);
            view_ = {known->table, known->are_current};
        }
        for (const auto& on_change : subscribers_) on_change();
    }

private:
    mutable std::mutex mutex_;  // guards view_ against the other threads
    View view_;
    std::vector<std::function<void()>> subscribers_;
};

}  // namespace zabd::server
