// Finds shared objects by name, without keeping them alive.
//
// Bounds    Entries of destroyed objects are dropped whenever the number of entries has doubled.
// Threads   Thread-safe.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace zabd::client {

class WeakRegistry {
public:
    [[nodiscard]] std::shared_ptr<void> find_or_make(const std::string& name,
                                                     const std::function<std::shared_ptr<void>()>& make) {
        const std::scoped_lock lock(mutex_);
        if (entries_.size() > 2 * entries_swept_) {
            std::erase_if(entries_, [](const auto& entry) { return entry.second.expired(); });
            entries_swept_ = entries_.size();
        }
        auto& entry = entries_[name];
        auto object = entry.lock();
        if (!object) object = make();
        entry = object;
        return object;
    }

private:
    std::mutex mutex_;
    std::map<std::string, std::weak_ptr<void>> entries_;
    std::size_t entries_swept_ = 0;  // left by the last sweep
};

}  // namespace zabd::client
