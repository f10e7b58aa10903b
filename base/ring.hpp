// A ring buffer, for the queues that every request passes through.
//
// Why       A std::deque allocates for every few elements, and the CPU cannot predict where its next block is.
// Bounds    No memory is allocated before the first element. The block doubles when it is full.
// Use       Elements move when the ring grows. So the argument of push_back() must not be one of them. An iterator is
//           an index: it survives push_back(), and means another element after pop_front().
#pragma once

#include "base/assert.hpp"
#include "base/prefetch.hpp"

#include <algorithm>
#include <compare>
#include <cstddef>
#include <memory>
#include <utility>

namespace zabd {

/// When the ring becomes empty, it frees a block for more than `kKeptMax` elements.
template <class T, std::size_t kKeptMax = 4096>
class Ring {
    template <class Element>
    class Iterator;

public:
    Ring() = default;
    Ring(Ring&& other) noexcept { swap(other); }
    Ring& operator=(Ring other) noexcept {
        swap(other);
        return *this;
    }
    ~Ring() {
        for (std::size_t i = 0; i < size_; ++i) std::destroy_at(place_of(i));
        if (places_) std::allocator<T>().deallocate(places_, capacity_);
    }

    [[nodiscard]] bool empty() const { return size_ == 0; }
    [[nodiscard]] std::size_t size() const { return size_; }
    [[nodiscard]] std::size_t capacity() const { return capacity_; }

    /// The oldest element has the index 0.
    [[nodiscard]] T& operator[](std::size_t index) { return *element(index); }
    [[nodiscard]] const T& operator[](std::size_t index) const { return *element(index); }
    [[nodiscard]] const T& front() const { return *element(0); }
    [[nodiscard]] const T& back() const { return *element(size_ - 1); }

    [[nodiscard]] Iterator<T> begin() { return {this, 0}; }
    [[nodiscard]] Iterator<T> end() { return {this, size_}; }
    [[nodiscard]] Iterator<const T> begin() const { return {this, 0}; }
    [[nodiscard]] Iterator<const T> end() const { return {this, size_}; }

    void push_back(T&& value) {
        if (size_ == capacity_) grow();
        prefetch(place_of(size_ + kAhead));
        std::construct_at(place_of(size_), std::move(value));
        ++size_;
    }
    T pop_front() {
        T* first = element(0);
        ++first_;
        prefetch(place_of(kAhead));
        return take(first);
    }
    T pop_back() { return take(element(size_ - 1)); }
    void clear() { *this = {}; }

private:
    static constexpr std::size_t kAhead = 128 / sizeof(T);

    [[nodiscard]] T* place_of(std::size_t index) const { return places_ + ((first_ + index) & (capacity_ - 1)); }
    [[nodiscard]] T* element(std::size_t index) const {
        ZABD_ASSERT(index < size_);
        return place_of(index);
    }
    T take(T* place) {
        T value = std::move(*place);
        std::destroy_at(place);
        if (--size_ == 0) {
            first_ = 0;  // a queue that is mostly short then touches little of its block
            if (capacity_ > kKeptMax) clear();
        }
        return value;
    }
    [[gnu::noinline]] void grow() {
        Ring larger;
        larger.capacity_ = std::max<std::size_t>(1, 2 * capacity_);
        larger.places_ = std::allocator<T>().allocate(larger.capacity_);
        for (; larger.size_ < size_; ++larger.size_)
            std::construct_at(larger.places_ + larger.size_, std::move(*place_of(larger.size_)));
        swap(larger);
    }
    void swap(Ring& other) noexcept {
        std::swap(places_, other.places_);
        std::swap(capacity_, other.capacity_);
        std::swap(first_, other.first_);
        std::swap(size_, other.size_);
    }

    T* places_ = nullptr;
    std::size_t capacity_ = 0;  // a power of two, or 0
    std::size_t first_ = 0;     // modulo capacity_: the place of the oldest element
    std::size_t size_ = 0;
};

template <class T, std::size_t kKeptMax>
template <class Element>
class Ring<T, kKeptMax>::Iterator {
public:
    using value_type = T;
    using difference_type = std::ptrdiff_t;

    Iterator() = default;
    Iterator(const Ring* ring, std::size_t index) : ring_(ring), index_(static_cast<difference_type>(index)) {}

    Element& operator*() const { return (*this)[0]; }
    Element* operator->() const { return &**this; }
    Element& operator[](difference_type n) const { return *ring_->element(static_cast<std::size_t>(index_ + n)); }

    Iterator& operator+=(difference_type n) {
        index_ += n;
        return *this;
    }
    Iterator& operator-=(difference_type n) { return *this += -n; }
    Iterator& operator++() { return *this += 1; }
    Iterator& operator--() { return *this -= 1; }
    Iterator operator++(int) { return std::exchange(*this, *this + 1); }
    Iterator operator--(int) { return std::exchange(*this, *this - 1); }
    friend Iterator operator+(Iterator at, difference_type n) { return at += n; }
    friend Iterator operator+(difference_type n, Iterator at) { return at += n; }
    friend Iterator operator-(Iterator at, difference_type n) { return at -= n; }
    friend difference_type operator-(const Iterator& one, const Iterator& other) { return one.index_ - other.index_; }
    friend auto operator<=>(const Iterator&, const Iterator&) = default;

private:
    const Ring* ring_ = nullptr;
    difference_type index_ = 0;
};

}  // namespace zabd
