#include "recipes/subtree/batches.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace zabd::recipes::subtree {

namespace asio = boost::asio;

Batches::Batches(Open open, Bounds bounds, Supervision supervision)
    : open_(std::move(open)), bounds_(bounds), supervision_(std::move(supervision)) {}

asio::awaitable<std::size_t> Batches::survey(const Check& check) {
    std::size_t nodes = 0;
    for (;;) {
        auto batch = co_await parents_first();
        if (batch.empty()) break;
        std::ranges::for_each(batch, std::ref(check));
        whole_ = nodes == 0 && ended_;
        nodes += batch.size();
        supervision_.progress(nodes, "read");
        if (whole_) kept_ = std::move(batch);
    }
    surveyed_ = true;
    co_return nodes;
}

asio::awaitable<std::vector<Visit>> Batches::parents_first() {
    constexpr std::size_t kMemoryBytesMax = 16 << 20;  // only long paths and ACLs reach it
    std::vector<Visit> batch;
    if (std::exchange(ended_, whole_ && !ended_)) co_return batch;
    if (whole_) co_return kept_;
    if (!source_) source_ = open_();
    std::size_t request_bytes = 0;  // at least, wherever the nodes are written
    std::size_t memory_bytes = 0;
    while (request_bytes <= bounds_.request_bytes && memory_bytes <= kMemoryBytesMax) {
        auto visit = co_await source_->next();
        if (!visit) {
            source_.reset();
            ended_ = !batch.empty() || !ancestors_.empty();
            break;
        }
        const auto name_bytes = visit->depth == 0 ? 0 : visit->path.size() - visit->path.rfind('/');
        request_bytes += Transaction::kOperationBytes + name_bytes + (visit->data ? visit->data->size() : 0);
        memory_bytes += visit->memory_bytes();
        if (!surveyed_) supervision_.reserve(memory_bytes);
        batch.push_back(std::move(*visit));
    }
    co_return batch;
}

asio::awaitable<std::vector<Visit>> Batches::children_first(const Check& check) {
    std::vector<Visit> batch;
    do {
        auto more = co_await parents_first();
        std::ranges::for_each(more, std::ref(check));
        auto nodes = std::exchange(ancestors_, {});
        std::ranges::move(more, std::back_inserter(nodes));
        // The last node and those above it may have children in the next batch.
        auto depth = source_ ? SIZE_MAX : 0;
        for (auto node = nodes.rbegin(); node != nodes.rend(); ++node) {
            auto& list = node->depth < depth ? ancestors_ : batch;
            depth = std::min(depth, node->depth);
            list.push_back(std::move(*node));
        }
        std::ranges::reverse(ancestors_);
    } while (batch.empty() && source_);
    co_return batch;
}

}  // namespace zabd::recipes::subtree
