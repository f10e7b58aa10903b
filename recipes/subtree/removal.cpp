#include "recipes/subtree/removal.hpp"

#include "client/as_value.hpp"
#include "client/client.hpp"
#include "recipes/subtree/walk.hpp"

#include <algorithm>

namespace zabd::recipes::subtree {
namespace {

namespace asio = boost::asio;
using client::Errc;
using client::kAsValue;

/// Follows what other clients create and delete in the subtree meanwhile.
class Remover {
public:
    /// `paths`: children first, and so the root last.
    Remover(client::Client& client, std::vector<std::string> paths, Condition condition, Bounds bounds)
        : client_(client), paths_(std::move(paths)), root_(paths_.back()), condition_(condition), bounds_(bounds) {}

    asio::awaitable<std::size_t> run() {
        while (done_ < paths_.size()) {
            const auto part = Transaction::cut(done_, paths_.size(), bounds_, std::bind_front(&Remover::add, this));
            const auto outcome = co_await part.commit(client_);
            if (outcome.error == Errc::kNoNode && outcome.path == root_) break;
            if (!outcome.error) {
                done_ = part.end();
                continue;
            }
            const bool retry = co_await recover(part, outcome);
            if (!retry) throw outcome.failure(done_, part.end() - done_, effect());
        }
        co_return done_;
    }

private:
    static constexpr std::size_t kRacesMax = 3;  // after so many, a large transaction is unlikely ever to succeed
    static constexpr std::size_t kRacingSteps = 64;
    static constexpr std::size_t kListingsMax = 32;  // then the others create nodes faster than we delete them

    void add(std::size_t step, Transaction& part) const {
        if (part.empty() && paths_.size() > 1) part.check(root_, condition_);
        part.remove(paths_[step], paths_[step] == root_ ? condition_ : Condition());
    }

    asio::awaitable<bool> recover(const Transaction& part, const Transaction::Outcome& failed) {
        if (failed.error == Errc::kConnectionLoss) co_return co_await part.shrink_after_loss(client_, done_, bounds_);
        if (++races_ == kRacesMax) bounds_.steps = std::min(bounds_.steps, kRacingSteps);
        if (failed.error == Errc::kNotEmpty && ++listings_ <= kListingsMax)
            co_return co_await add_children(failed.path);
        if (failed.error != Errc::kNoNode) co_return false;
        co_await drop_deleted(failed.step, part.end());
        co_return true;
    }

    /// Forgets the node of the step `missing`, and the later ones before `end` that are missing too.
    asio::awaitable<void> drop_deleted(std::size_t missing, std::size_t end) {
        auto kept = place(missing);
        for (auto step = missing + 1; step < end;) {
            client::MultiRead reads;
            for (auto i = step; i < std::min(step + Walk::kBatch, end); ++i) reads.children(paths_[i]);
            const auto [error, results] = co_await client_.multi_read(reads, kAsValue);
            if (error) throw Failure{error, paths_[step], "", effect()};
            for (const auto& result : results) {
                if (result.error != Errc::kNoNode) *kept++ = std::move(paths_[step]);
                ++step;
            }
        }
        paths_.erase(kept, place(end));
    }

    asio::awaitable<bool> add_children(std::string parent) {
        const client::ReadOptions options;
        const auto [error, children] = co_await client_.children(parent, options, kAsValue);
        if (error) co_return error == Errc::kNoNode;
        parent += '/';
        std::set<std::string> unknown;
        for (const auto& name : children.names) unknown.insert(parent + name);
        for (auto path = place(done_); path != paths_.end(); ++path) unknown.erase(*path);
        paths_.insert(place(done_), unknown.begin(), unknown.end());
        co_return true;
    }

    std::vector<std::string>::iterator place(std::size_t step) {
        return paths_.begin() + static_cast<std::ptrdiff_t>(step);
    }
    [[nodiscard]] std::string effect() const {
        return std::to_string(done_) + " of " + std::to_string(paths_.size()) + " nodes were deleted";
    }

    client::Client& client_;
    std::vector<std::string> paths_;
    std::string root_;
    Condition condition_;
    Bounds bounds_;
    std::size_t done_ = 0;
    std::size_t races_ = 0;
    std::size_t listings_ = 0;
};

}  // namespace

asio::awaitable<std::size_t> remove_listed(client::Client& client, std::vector<std::string> paths, Condition condition,
                                           Bounds bounds) {
    if (paths.empty()) co_return 0;
    std::ranges::reverse(paths);
    Remover remover(client, std::move(paths), condition, bounds);
    co_return co_await remover.run();
}

}  // namespace zabd::recipes::subtree
