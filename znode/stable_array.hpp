// An array that grows and shrinks at its end and never moves an element.
//
// Bounds    A small array takes what it uses. A large one lies in huge pages, as it is read at random places.
#pragma once

#include "base/assert.hpp"
#include "base/huge_page.hpp"

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

namespace zabd::znode {

template <class T>
class StableArray {
public:
    StableArray() = default;
    StableArray(StableArray&& other) noexcept : pages_(std::move(other.pages_)), size_(std::exchange(other.size_, 0)) {}
    StableArray& operator=(StableArray other) noexcept {
        std::swap(pages_, other.pages_);
        std::swap(size_, other.size_);
        return *this;
    }
    ~StableArray() {
        for (std::size_t i = 0; i < size_; ++i) std::destroy_at(place_of(i));
    }

    [[nodiscard]] T& operator[](std::size_t i) { return *place_of(i); }
    [[nodiscard]] const T& operator[](std::size_t i) const { return *place_of(i); }
    [[nodiscard]] std::size_t size() const { return size_; }

    /// Appends a T{} and returns its index.
    std::size_t grow() {
        if (size_ % kPerPage == 0) pages_.emplace_back(size_ == 0 ? HugePage::Use::kPart : HugePage::Use::kWhole);
        const auto last = size_++;
        std::construct_at(place_of(last));
        return last;
    }
    /// Removes the last element. A page that has become empty goes back to the system.
    void shrink() {
        std::destroy_at(place_of(size_ - 1));
        if (--size_ % kPerPage == 0) pages_.pop_back();
    }

private:
    static constexpr std::size_t kPerPage = HugePage::kBytes / sizeof(T);

    [[nodiscard]] T* place_of(std::size_t i) const {
        ZABD_ASSERT(i < size_);
        const auto page = pages_.begin() + static_cast<std::ptrdiff_t>(i / kPerPage);
        return reinterpret_cast<T*>(page->data()) + i % kPerPage;
    }

    std::vector<HugePage> pages_;
    std::size_t size_ = 0;
};

}  // namespace zabd::znode
