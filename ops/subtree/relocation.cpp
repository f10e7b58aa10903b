#include "ops/subtree/relocation.hpp"

#include "client/as_value.hpp"
#include "ops/subtree/move_record.hpp"
#include "ops/subtree/state_reader.hpp"
#include "ops/subtree/tenant_places.hpp"
#include "wire/hidden_digests.hpp"
#include "wire/jute.hpp"
#include "znode/path.hpp"

#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

namespace zabd::ops::subtree {
namespace {

namespace asio = boost::asio;
using client::Errc;
using client::kAsValue;
using recipes::subtree::Batches, recipes::subtree::Detail, recipes::subtree::Supervision;

Failure concurrent_change(const std::string& path, std::string effect = {}) {
    return {Errc::kBadVersion, path, fmt::format("somebody else has changed {} meanwhile", path), std::move(effect)};
}

bool is_open_acl(const wire::AclList& acl) { return acl.empty() || acl == client::open_acl(); }  // empty: Keeper

/// A move creates every copy first, and then deletes a node only if it is still the one that was copied:
/// 1. A large subtree is read again for that. A node that is newer than all of the survey may differ from its copy.
/// 2. From that read on, its version and its aversion show a write, and NotEmpty shows a new child.
/// 3. If it was deleted and created again, it may have the same version. Its parent's count of creations shows that.
/// 4. The root's parent may be busy, or closed to the caller. A pin guards the root instead, because nobody can replace
///    the root without deleting the pin. After a lost connection it stays until the session ends, so the caller chooses.
class Relocator {
public:
    Relocator(Tree& tree, const Relocation& wanted, Supervision supervision)
        : tree_(tree),
          wanted_(wanted),
          supervision_(std::move(supervision)),
          batches_([this] { return open(); }, tree.bounds, supervision_),
          counters_(wanted.to),
          advancer_(tree, wanted.counters),
          record_(wanted.from, wanted.to) {}

    asio::awaitable<Written> run() {
        co_await catch_up(tree_.client, wanted_.from);
        if (wanted_.moves) co_await record_.read(tree_.client);
        if (record_.source_is_gone()) {
            co_await advance_counters(record_.counters());
            co_await record_.remove(tree_.client);
            co_return written_;
        }
        record_.note_counters({});
        co_await survey();
        std::exception_ptr thrown;
        try {
            co_await write();
            co_return written_;
        } catch (Failure& failure) {
            if (failure.effect.empty() && written_.nodes != 0) failure.effect = effect();
            thrown = std::current_exception();
        } catch (...) {
            thrown = std::current_exception();
        }
        co_await asio::this_coro::reset_cancellation_state();
        if (pinned_) co_await tree_.client.remove(pin_, kAsValue);
        std::rethrow_exception(thrown);
    }

private:
    // --- reading ---

    /// One pass of a copy. The last one is what is written.
    class Source : public StateReader {
    public:
        Source(Relocator& copy, const recipes::subtree::WalkOptions& options)
            : StateReader(copy.tree_.client, copy.wanted_.from, options, copy.wanted_.of_keeper),
              written_(copy.written_) {}
        ~Source() override { written_.may_be_mixed = may_be_mixed(); }

    private:
        Written& written_;
    };

    [[nodiscard]] std::unique_ptr<recipes::subtree::Visits> open() {
        const recipes::subtree::WalkOptions options{
            .detail = written_.nodes == 0 ? Detail::kContents : Detail::kStatAndAcl,
            .window_bytes = supervision_.window_bytes};
        if (wanted_.moves) return std::make_unique<recipes::subtree::Walk>(tree_.client, wanted_.from, options);
        return std::make_unique<Source>(*this, options);
    }

    asio::awaitable<void> survey() {
        std::vector<std::string> paths{parent_of(wanted_.from), wanted_.from, parent_of(wanted_.to), wanted_.to};
        const auto found = co_await look_up(tree_.client, std::move(paths));
        const auto &parent = found[0], &source = found[1], &place = found[2], &target = found[3];
        if (source.error) throw Failure{source.error, source.path};
        resumes_ = record_.is_of(source.stat, target);
        if (resumes_ && !wanted_.in_parts)
            throw Failure{
                Errc::kNodeExists, target.path,
                fmt::format("a move to {} was interrupted: to finish it, add --in-parts, or in_parts over HTTP",
                            target.path)};
        co_await require_admission(tree_.client, {&target, 1});
        if (exists(target) && !resumes_) throw Failure{Errc::kNodeExists, target.path};
        if (!exists(place)) throw Failure{place.error, place.path};
        place_is_open_ = !place.error && is_open_acl(place.acl);
        place_acl_bytes_ = wire::encoded(place.acl).size();
        tenants_ = co_await tree_.tenants();
        const Batches::Check note = std::bind_front(&Relocator::note_surveyed, this);
        co_await batches_.survey(note);
        if (!batches_.whole() && !resumes_) co_await require_memory(tree_, wanted_.to, bytes_);
        if (gaps_ > wanted_.counters.budget && !wanted_.counters.may_stay_behind && !resumes_)
            throw over_budget(widest_gap_.second, gaps_, wanted_.counters);
        if (!wanted_.moves) co_return;
        counts_[wanted_.from] = creations_of(root_.stat);
        // The server would delete an empty container once it has lost its pin.
        if (!wanted_.pin.empty() && (total_ > 1 || root_.owner != znode::kContainerOwner)) {
            pin_ = wanted_.from + "/" + wanted_.pin;
        } else {
            if (parent.error) throw Failure{parent.error, parent.path};
            counts_[parent.path] = creations_of(parent.stat);
            if (!resumes_) count_sibling_of_target();
        }
    }

    void count_sibling_of_target() {
        if (const auto place = counts_.find(parent_of(wanted_.to)); place != counts_.end()) ++place->second;
    }

    /// The pin of a killed run of this move stays until its session expires.
    [[nodiscard]] bool is_former_pin(const Visit& node) const {
        return wanted_.moves && node.depth == 1 && node.stat.ephemeral_owner != 0 && node.data == wanted_.to &&
               znode::base_name(node.path).starts_with(kPinPrefix);
    }

    [[nodiscard]] bool is_pin(const std::string& path) const { return path == pin_ || former_pins_.contains(path); }

    void note_surveyed(const Visit& node) {
        if (is_former_pin(node)) former_pins_.insert(node.path);
        if (is_pin(node.path)) return;
        if (node.depth == 0) root_ = node;
        if (wanted_.czxid && wanted_.czxid != root_.stat.czxid) throw concurrent_change(wanted_.from);
        newest_ = std::max(newest_, node.stat.mzxid);
        if (!is_copied(node)) return;
        ++total_;
        const bool advances = node.owner != znode::kContainerOwner || node.stat.num_children != 0;
        const auto gap = advances ? creations_of(node.stat) - node.stat.num_children : 0;
        gaps_ += gap;
        if (gap > widest_gap_.first) widest_gap_ = {gap, node.path};
        const bool plain = node.owner == 0 && node.stat.cversion == 0 && node.acl == client::open_acl();
        bytes_ += memory_of_node(node.path, static_cast<std::size_t>(node.stat.data_length), plain);
    }

    /// Throws if the node must be copied, and cannot.
    [[nodiscard]] bool is_copied(const Visit& node) const {
        const auto& path = node.path;
        if (node.stat.ephemeral_owner != 0) {
            if (!wanted_.moves && node.depth > 0) return false;
            throw Failure{Errc::kNoChildrenForEphemerals, path, path + " is ephemeral: it belongs to its session"};
        }
        if (wire::hides_digests(node.acl))
            throw Failure{Errc::kNoAuth, path, path + ": copying the digests in its ACL needs the admin permission"};
        if (wanted_.leaves_open || !leaves_tenants(path)) return true;
        const ExportedNode copy{
            .path = target_of(path), .data = {}, .acl = node.acl, .tenant = std::string(tenants_.tenant_at(path))};
        if (auto why = why_exposed(copy, tenants_); !why.empty())
            throw Failure{Errc::kInvalidAcl, path, std::move(why)};
        return true;
    }

    [[nodiscard]] bool leaves_tenants(const std::string& path) const {
        return !tenants_.tenant_at(path).empty() && tenants_.tenant_at(target_of(path)).empty();
    }

    /// Adds a batch to copies_. False: the pass has ended.
    asio::awaitable<bool> read_copies() {
        auto batch = co_await batches_.parents_first();
        for (auto& node : batch) {
            if (is_pin(node.path)) continue;
            if (!is_copied(node)) {
                ++written_.ephemerals;
                continue;
            }
            auto& copy = copies_.emplace_back(found_node(std::move(node)));
            if (!place_is_open_ && !leaves_tenants(copy.path)) choose_acl(copy);
            copy.counter = creations_of(pinned_ && copy.path == wanted_.from ? root_.stat : copy.stat);
            copy.path = target_of(copy.path);
            counters_.add(copy);
        }
        co_return !batch.empty();
    }

    /// Most nodes are open only because nobody has named an ACL, and their copies must not open a protected place. So
    /// they inherit, down to the first node whose ACL is another one or has been set. `copy` still has the source's path.
    /// Not for nodes that leave the tenants: back in theirs, the inherited ACL would lock its team out.
    void choose_acl(FoundNode& copy) {
        for (std::string_view up = copy.path; up.size() > wanted_.from.size();) {
            up = znode::parent_path(up);
            if (with_own_acl_.contains(up)) return;
        }
        if (is_open_acl(copy.acl) && copy.stat.aversion == 0) {
            copy.acl = client::parent_acl();
        } else if (copy.stat.num_children != 0) {
            with_own_acl_.insert(copy.path);
        }
    }

    /// The same as read_copies() for originals_.
    asio::awaitable<bool> read_originals() {
        const Batches::Check note = [this](const Visit& node) {
            if (node.stat.mzxid > newest_ && !is_pin(node.path)) throw concurrent_change(node.path);
            counts_.emplace(node.path, creations_of(node.stat));
        };
        auto batch = co_await batches_.children_first(note);
        for (auto& node : batch)
            if (!is_pin(node.path)) originals_.push_back(std::move(node));
        co_return !batch.empty();
    }

    // --- writing ---

    asio::awaitable<void> write() {
        bounds_ = batches_.bounds();
        bounds_.parent_acl_bytes = place_acl_bytes_;
        if (batches_.whole()) {
            while (co_await read_copies()) continue;
            if (wanted_.moves) co_await read_originals();
        }
        if (wanted_.moves && !resumes_) {
            // A whole subtree is copied as the survey has read it, so a copy may lack a write that is older than newest_.
            record_.begin(root_.stat.czxid, batches_.whole() ? Zxid{} : newest_);
            record_.note_counters(counters_.behind());
        }
        in_parts_ = wanted_.moves && (resumes_ || !batches_.whole() || cut(0, steps()).end() != steps());
        if (in_parts_) record_.note_counters({});
        if (in_parts_ && !wanted_.in_parts)
            throw Failure{Errc::kRequestTooLarge, wanted_.from, "this is too much for one transaction"};
        for (const auto& path : former_pins_) {  // this also stops that run, if it is still alive
            const auto [error] = co_await tree_.client.remove(path, kAsValue);
            if (error && error != Errc::kNoNode) throw Failure{error, path};
        }
        if (!pin_.empty()) co_await pin();
        if (has_record() && !resumes_) count_sibling_of_target();
        auto originals = in_parts_ ? std::exchange(originals_, {}) : std::vector<Visit>();
        co_await copy();
        originals_ = std::move(originals);
        if (in_parts_) co_await delete_originals();
        if (has_record()) co_await record_.remove(tree_.client);
    }

    /// An atomic move also deletes here.
    asio::awaitable<void> copy() {
        if (batches_.whole()) co_await write_copies();
        while (!batches_.whole()) {
            const bool more = co_await read_copies();
            if (!more) break;
            co_await write_copies();
            co_await advancer_.advance(counters_.take_if_many(), effect());
        }
        co_await advance_counters(counters_.take_all());
    }

    asio::awaitable<void> advance_counters(NeededCounters::ByPath needed) {
        co_await advancer_.advance(std::move(needed), effect());
        written_.counters_warning = advancer_.finish(effect());
    }

    asio::awaitable<void> write_copies() {
        if (resumes_) {
            const auto before = copies_.size();
            co_await record_.reconcile(tree_.client, copies_);
            written_.nodes += before - copies_.size();
        }
        co_await write_steps();
    }

    asio::awaitable<void> delete_originals() {
        if (batches_.whole()) co_await write_deletes();
        while (!batches_.whole()) {
            const bool more = co_await read_originals();
            if (!more) break;
            // If somebody has deleted a node, its copy would bring it back.
            const bool last = !originals_.empty() && originals_.back().depth == 0;
            if (last && deleted_ + originals_.size() != written_.nodes) throw concurrent_change(wanted_.from);
            co_await write_deletes();
        }
    }

    asio::awaitable<void> write_deletes() {
        std::map<std::string, const Visit*> changed;  // by the copy's path. No zxid shows when an ACL was set
        std::vector<std::string> paths;
        for (const auto& node : originals_)
            if (node.stat.aversion != 0) changed[paths.emplace_back(target_of(node.path))] = &node;
        const auto found = co_await look_up(tree_.client, std::move(paths));
        for (const auto& copy : found) {
            if (copy.error) throw Failure{copy.error, copy.path};
            if (const auto* node = changed.at(copy.path); node->acl != copy.acl) throw concurrent_change(node->path);
        }
        co_await write_steps();
    }

    /// If the root's ACL forbids creating or deleting a pin, the root goes without one.
    asio::awaitable<void> pin() {
        const auto only_adds = [](const wire::Acl& entry) {
            return (entry.permissions & (wire::kCreate | wire::kDelete)) == wire::kCreate;
        };
        if (std::ranges::any_of(root_.acl, only_adds)) co_return pin_.clear();
        const client::CreateOptions options{.mode = client::CreateMode::kEphemeral};
        const auto [error, created] = co_await tree_.client.create(pin_, wanted_.to, options, kAsValue);
        if (error == Errc::kNoAuth) co_return pin_.clear();
        pinned_ = true;
        if (error && error != Errc::kNoNode) throw Failure{error, pin_};
        ++counts_[wanted_.from];
        const auto [unread, now] = co_await tree_.client.exists(wanted_.from, kAsValue);
        if (unread) throw Failure{unread, wanted_.from};
        if (!now || now->mzxid != root_.stat.mzxid) throw concurrent_change(wanted_.from);
    }

    /// Creates copies_, and then deletes originals_.
    asio::awaitable<void> write_steps() {
        const auto count = copies_.size();
        for (std::size_t done = 0; done < steps();) {
            const auto part = cut(done, steps());
            const bool atomic = !in_parts_ && batches_.whole() && done == 0 && part.end() == steps();
            const auto outcome = co_await part.commit_across_loss(tree_.client);
            if (outcome.error == Errc::kConnectionLoss && !atomic) {
                const bool retry = co_await part.shrink_after_loss(tree_.client, done, bounds_);
                if (retry) continue;
            }
            if (outcome.error) throw stopped(outcome, part.end() - done);
            for (const auto& parent : part.parents_checked()) ++counts_[parent];
            for (; done < part.end(); ++done) ++(done < count ? written_.nodes : deleted_);
            deleted_ == 0 ? supervision_.progress(written_.nodes, "copied")
                          : supervision_.progress(deleted_, "deleted");
        }
        for (const auto& node : originals_) counts_.erase(node.path);
        copies_.clear();
        originals_.clear();
    }

    [[nodiscard]] Transaction cut(std::size_t begin, std::size_t end) const {
        return Transaction::cut(begin, end, bounds_, [&](std::size_t step, Transaction& part) {
            const bool copies = step < copies_.size();
            if (copies) add_create(part, copies_[step]);
            if (has_record() && step == begin) {
                if (copies && copies_[step].path == wanted_.to) {
                    record_.add_creation(part);
                } else {
                    record_.add_progress(part, copies ? MoveRecord::Phase::kCopying : MoveRecord::Phase::kDeleting);
                }
            }
            if (copies) return;
            if (step == std::max(begin, copies_.size())) {
                part.check(wanted_.from, {.czxid = root_.stat.czxid});
                if (!pin_.empty()) part.check(pin_);
            }
            const auto& node = originals_[step - copies_.size()];
            if (written_.nodes != 0) part.check(target_of(node.path));
            if (node.depth == 0 && !pin_.empty()) part.remove(pin_);
            part.remove(node.path, {node.stat.version, node.stat.czxid, node.stat.aversion});
            // All ancestors, because a parent that was replaced may have the same count again.
            for (auto up = parent_of(node.path); counts_.contains(up) && !part.parents_checked().contains(up);
                 up = parent_of(up))
                part.check_creations(up, znode::sequence_suffix(static_cast<std::int32_t>(counts_.at(up))));
        });
    }

    [[nodiscard]] Failure stopped(const Transaction::Outcome& failed, std::size_t tried) const {
        const auto stop = failed.failure(written_.nodes, tried, effect());
        const bool raced =
            stop.error == Errc::kBadVersion || stop.error == Errc::kNotEmpty || stop.error == Errc::kNoNode;
        return raced ? concurrent_change(stop.path == pin_ ? wanted_.from : stop.path, stop.effect) : stop;
    }

    [[nodiscard]] std::string effect() const {
        if (record_.source_is_gone()) return "all nodes were moved. Repeat the move to finish it";
        auto text = fmt::format("{} of {} nodes were copied to {}", written_.nodes, std::max(total_, written_.nodes),
                                wanted_.to);
        if (wanted_.moves)
            text += deleted_ == 0 ? ", and nothing was deleted" : fmt::format(", and {} were deleted", deleted_);
        if (has_record()) text += ". Repeat the move to finish it";
        if (!wanted_.moves) text += ". Delete that before you repeat the copy";
        return text;
    }

    [[nodiscard]] bool has_record() const { return in_parts_ || record_.has_counters(); }
    [[nodiscard]] std::size_t steps() const { return copies_.size() + originals_.size(); }
    [[nodiscard]] std::string target_of(const std::string& path) const {
        return wanted_.to + path.substr(wanted_.from.size());
    }
    static std::string parent_of(std::string_view path) { return std::string(znode::parent_path(path)); }

    Tree& tree_;
    const Relocation& wanted_;
    Supervision supervision_;
    Written written_;  // outlives a Source in batches_
    Batches batches_;
    Bounds bounds_;
    NeededCounters counters_;
    CounterAdvancer advancer_;
    MoveRecord record_;
    bool resumes_ = false;   // the target is that of an interrupted move
    bool in_parts_ = false;  // this move takes several transactions

    Visit root_;  // these are as the survey has found them
    Zxid newest_;
    std::size_t total_ = 0;
    std::uint64_t bytes_ = 0;
    std::int64_t gaps_ = 0;  // by which the counters of the copies must advance
    std::pair<std::int64_t, std::string> widest_gap_;
    std::set<std::string> former_pins_;
    TenantPlaces tenants_;
    bool place_is_open_ = false;  // the target's parent
    std::size_t place_acl_bytes_ = 0;
    std::set<std::string, std::less<>> with_own_acl_;  // the topmost such parents in the source

    std::vector<FoundNode> copies_;               // to be created next, with their new paths
    std::vector<Visit> originals_;                // to be deleted next, children first
    std::map<std::string, std::int64_t> counts_;  // of creations, as the next transaction that deletes must find them
    std::string pin_;                             // its path
    bool pinned_ = false;                         // it may exist
    std::size_t deleted_ = 0;
};

}  // namespace

asio::awaitable<Written> relocate(Tree& tree, const Relocation& wanted, Supervision supervision) {
    for (int rereads = 0;; ++rereads) {
        Relocator relocator(tree, wanted, supervision);
        try {
            co_return co_await relocator.run();
        } catch (const Failure& failure) {
            if (failure.error != Errc::kSnapshotLost || !failure.effect.empty() || rereads == kRereadsMax) throw;
        }
    }
}

}  // namespace zabd::ops::subtree
