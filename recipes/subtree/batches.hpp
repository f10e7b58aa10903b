// A subtree in batches, for an operation that looks at all of it before it changes anything.
//
// Use       survey() once. Then call one of the other two until the batch is empty, which ends that pass.
// Bounds    A batch has a little more than one request can write. A subtree of one batch is read only once, and any
//           other again in each pass.
// Errors    Those of the walk.
#pragma once

#include "recipes/subtree/transaction.hpp"
#include "recipes/subtree/walk.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstddef>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

namespace zabd::recipes::subtree {

/// How the caller follows and limits an operation on a subtree.
struct Supervision {
    /// Gets the nodes so far, and what has happened to them: "read", "copied", "deleted".
    std::function<void(std::size_t nodes, std::string_view verb)> progress = [](auto...) {};
    /// Gets the memory of a batch as it grows, before anything is written. It may throw.
    std::function<void(std::size_t bytes)> reserve = [](auto) {};
    std::size_t window_bytes = WalkOptions().window_bytes;
};

class Batches {
public:
    using Open = std::function<std::unique_ptr<Visits>()>;
    using Check = std::function<void(const Visit&)>;
    static inline const Check kNoCheck = [](const Visit&) {};

    Batches(Open open, Bounds bounds, Supervision supervision);

    /// Returns the number of nodes. What `check` throws passes through.
    boost::asio::awaitable<std::size_t> survey(const Check& check = kNoCheck);

    /// Whether one batch has all nodes.
    [[nodiscard]] bool whole() const { return whole_; }
    /// For the transactions of a batch.
    [[nodiscard]] Bounds bounds() const { return whole_ ? bounds_ : bounds_.of_parts(); }

    boost::asio::awaitable<std::vector<Visit>> parents_first();
    /// `check` gets each node before any node below it is returned.
    boost::asio::awaitable<std::vector<Visit>> children_first(const Check& check = kNoCheck);

private:
    Open open_;
    Bounds bounds_;
    Supervision supervision_;
    std::unique_ptr<Visits> source_;  // of this pass
    std::vector<Visit> kept_;         // all nodes, if whole_
    std::vector<Visit> ancestors_;    // of the next batch: children_first() holds them back
    bool surveyed_ = false;
    bool whole_ = false;
    bool ended_ = false;  // the last batch of this pass was returned
};

}  // namespace zabd::recipes::subtree
