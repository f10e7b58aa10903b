#include "recipes/subtree/removal.hpp"

#include "client/as_value.hpp"
#include "client/client.hpp"
#include "recipes/paths.hpp"
#include "recipes/subtree/look_up.hpp"
#include "recipes/subtree/old_children.hpp"

#include <algorithm>
#include <functional>
#include <memory>
#include <set>
#include <utility>
#include <vector>

namespace zabd::recipes::subtree {
namespace {

namespace asio = boost::asio;
using client::Errc;
using client::kAsValue;

/// Follows what other clients create and delete in the subtree meanwhile.
class Remover {
public:
    Remover(client::Client& client, Removal wanted, Bounds bounds, Supervision supervision)
        : client_(client),
          wanted_(std::move(wanted)),
          supervision_(std::move(supervision)),
          batches_([this] { return open(); }, bounds, supervision_) {}

    asio::awaitable<std::size_t> run() {
        const Batches::Check count = [this](const Visit& node) {
            if (is_kept(node)) return;
            ++total_;
            if (wanted_.dry_run) wanted_.dry_run(node);
        };
        co_await batches_.survey(count);
        if (wanted_.dry_run || total_ == 0) co_return total_;
        bounds_ = batches_.bounds();
        try {
            for (bool more = true; more;) {
                nodes_ = co_await batches_.children_first();
                if (nodes_.empty()) break;
                more = co_await remove_batch();
            }
        } catch (Failure& failure) {
            if (failure.effect.empty() && deleted_ != 0) failure.effect = effect();
            throw;
        } catch (const boost::system::system_error& cancelled) {
            throw Failure{cancelled.code(), wanted_.root, "", "at least " + effect()};
        }
        co_return deleted_;
    }

private:
    static constexpr std::size_t kRacesMax = 3;  // after so many, a large transaction is unlikely ever to succeed
    static constexpr std::size_t kRacingSteps = 64;
    static constexpr std::size_t kListingsMax = 32;  // then the others create nodes faster than we delete them

    [[nodiscard]] std::unique_ptr<Visits> open() const {
        if (wanted_.before_ms) return std::make_unique<OldChildren>(client_, wanted_.root, *wanted_.before_ms);
        return std::make_unique<Walk>(
            client_, wanted_.root,
            WalkOptions{.unreadable = wanted_.unreadable, .window_bytes = supervision_.window_bytes});
    }

    [[nodiscard]] bool is_kept(const Visit& node) const {
        return node.depth == 0 ? wanted_.keeps_root : !spared_.empty() && spared_.contains(top_of(node.path));
    }

    /// The child of the root that this path is in.
    [[nodiscard]] std::string top_of(const std::string& path) const {
        return path.substr(0, path.find('/', wanted_.root.size() + 1));
    }

    /// False: the root is gone.
    asio::awaitable<bool> remove_batch() {
        done_ = races_ = listings_ = 0;
        drop_kept();
        while (done_ < nodes_.size()) {
            auto bounds = bounds_;
            if (races_ >= kRacesMax) bounds.steps = std::min(bounds.steps, kRacingSteps);
            const auto part = Transaction::cut(done_, nodes_.size(), bounds, std::bind_front(&Remover::add, this));
            const auto outcome = co_await part.commit_across_loss(client_);
            if (outcome.error == Errc::kNoNode && outcome.path == wanted_.root) co_return false;
            if (!outcome.error) {
                deleted_ += part.end() - std::exchange(done_, part.end());
                supervision_.progress(deleted_, "deleted");
                continue;
            }
            const bool retry = co_await recover(part, outcome);
            if (!retry) throw outcome.failure(deleted_, part.end() - done_, effect());
        }
        co_return true;
    }

    void add(std::size_t step, Transaction& part) const {
        const auto& node = nodes_[step];
        if (part.empty() && (node.depth > 0 || deleted_ > 0)) part.check(wanted_.root, wanted_.condition);
        if (node.depth == 0) return part.remove(node.path, wanted_.condition);
        part.remove(node.path, wanted_.before_ms ? Condition{node.stat.version, node.stat.czxid} : Condition());
    }

    asio::awaitable<bool> recover(const Transaction& part, const Transaction::Outcome& failed) {
        if (failed.error == Errc::kConnectionLoss) co_return co_await part.shrink_after_loss(client_, done_, bounds_);
        ++races_;
        const bool in_use = failed.error == Errc::kNotEmpty || failed.error == Errc::kBadVersion;
        if (wanted_.before_ms && in_use && failed.path != wanted_.root) {
            spared_.insert(top_of(failed.path));
            drop_kept();
            co_return true;
        }
        if (failed.error == Errc::kNotEmpty && ++listings_ <= kListingsMax)
            co_return co_await add_children(failed.path);
        if (failed.error != Errc::kNoNode) co_return false;
        co_await drop_deleted(failed.step, part.end());
        co_return true;
    }

    void drop_kept() {
        nodes_.erase(std::remove_if(place(done_), nodes_.end(), std::bind_front(&Remover::is_kept, this)),
                     nodes_.end());
    }

    /// Forgets the node of the step `missing`, and the later ones before `end` that are missing too.
    asio::awaitable<void> drop_deleted(std::size_t missing, std::size_t end) {
        std::vector<std::string> paths;
        for (auto step = missing + 1; step < end; ++step) paths.push_back(nodes_[step].path);
        const auto found = co_await look_up(client_, std::move(paths));
        auto kept = place(missing);
        for (std::size_t i = 0; i < found.size(); ++i)
            if (found[i].error != Errc::kNoNode) *kept++ = std::move(nodes_[missing + 1 + i]);
        nodes_.erase(kept, place(end));
    }

    asio::awaitable<bool> add_children(std::string parent) {
        const client::ReadOptions options;
        const auto [error, children] = co_await client_.children(parent, options, kAsValue);
        if (error) co_return error == Errc::kNoNode;
        std::set<std::string> unknown;
        for (const auto& name : children.names) unknown.insert(child_of(parent, name));
        for (auto node = place(done_); node != nodes_.end(); ++node) unknown.erase(node->path);
        auto added = nodes_.insert(place(done_), unknown.size(), {.path = {}, .depth = 1});
        for (const auto& path : unknown) (added++)->path = path;
        co_return true;
    }

    std::vector<Visit>::iterator place(std::size_t step) { return nodes_.begin() + static_cast<std::ptrdiff_t>(step); }

    [[nodiscard]] std::string effect() const {
        const auto total = std::max(total_, deleted_ + nodes_.size() - done_);
        return std::to_string(deleted_) + " of " + std::to_string(total) + " nodes were deleted";
    }

    client::Client& client_;
    Removal wanted_;
    Supervision supervision_;
    Batches batches_;
    Bounds bounds_;
    std::size_t total_ = 0;  // in the survey
    std::size_t deleted_ = 0;
    std::set<std::string> spared_;  // old children that were written meanwhile

    std::vector<Visit> nodes_;  // the current batch; the counts below are of it
    std::size_t done_ = 0;
    std::size_t races_ = 0;
    std::size_t listings_ = 0;
};

}  // namespace

asio::awaitable<std::size_t> remove_all(client::Client& client, Removal wanted, Bounds bounds,
                                        Supervision supervision) {
    co_await catch_up(client, wanted.root);
    Remover remover(client, std::move(wanted), bounds, std::move(supervision));
    co_return co_await remover.run();
}

}  // namespace zabd::recipes::subtree
