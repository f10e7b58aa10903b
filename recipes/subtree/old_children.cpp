#include "recipes/subtree/old_children.hpp"

#include <cstddef>
#include <utility>

namespace zabd::recipes::subtree {

namespace asio = boost::asio;

OldChildren::OldChildren(const client::Handle& client, std::string parent, std::int64_t before_ms)
    : client_(client), before_ms_(before_ms), walk_(client, std::move(parent), {.detail = Detail::kStatAndAcl}) {}

asio::awaitable<std::optional<Visit>> OldChildren::next() {
    constexpr std::size_t kWaitingMax = 10'000;
    while (ready_.empty()) {
        auto node = co_await walk_.next();
        if (!node || node->depth == 1) {
            ready_.swap(waiting_);
            verdict_ = Verdict::kOpen;
        }
        if (!node) break;
        if (!is_old(*node)) verdict_ = Verdict::kInUse;
        waiting_.push_back(std::move(*node));
        if (verdict_ == Verdict::kOpen && waiting_.size() == kWaitingMax) verdict_ = co_await judge(waiting_[0].path);
        if (verdict_ == Verdict::kInUse) waiting_.clear();
        if (verdict_ == Verdict::kOld) ready_.swap(waiting_);
    }
    if (ready_.empty()) co_return std::nullopt;
    auto node = std::move(ready_.front());
    ready_.pop_front();
    co_return node;
}

bool OldChildren::is_old(const Visit& node) const {
    return node.stat.mtime < before_ms_ && node.stat.ephemeral_owner == 0;
}

asio::awaitable<OldChildren::Verdict> OldChildren::judge(std::string child) const {
    Walk walk(client_, std::move(child), {.detail = Detail::kStatAndAcl});
    while (const auto node = co_await walk.next())
        if (!is_old(*node)) co_return Verdict::kInUse;
    co_return Verdict::kOld;
}

}  // namespace zabd::recipes::subtree
