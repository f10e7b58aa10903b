#include "ops/subtree/import_check.hpp"

#include "base/text.hpp"
#include "client/as_value.hpp"
#include "wire/hidden_digests.hpp"
#include "wire/jute.hpp"
#include "znode/acl_rules.hpp"
#include "znode/acl_table.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

namespace zabd::ops::subtree {
namespace {

namespace asio = boost::asio;
using client::Errc;
using client::kAsValue;

constexpr std::int32_t kNoSuchVersion = INT32_MIN;

std::size_t hash_of_path(std::string_view path) { return std::hash<std::string_view>{}(path); }

}  // namespace

ImportCheck::ImportCheck(std::string root, const ImportOptions& options)
    : root_(std::move(root)), options_(options), counters_(root_) {}

void ImportCheck::announce(const ExportedNode& node) {
    if (node.kind == znode::Kind::kEphemeral) return;
    needs_tenants_ |= !node.tenant.empty() && !options_.leaves_open;
    paths_.push_back(hash_of_path(node.path));
    places_.try_emplace(hash_of_path(znode::parent_path(node.path)));
    if (node.counter > 0) places_.try_emplace(hash_of_path(node.path));
}

asio::awaitable<void> ImportCheck::begin(Tree& tree) {
    begun_ = true;
    std::ranges::sort(paths_);
    co_await catch_up(tree.client, root_);
    if (needs_tenants_) tenants_ = co_await tree.tenants();
    if (!options_.creates_ancestors) co_return;
    std::vector<std::string> above;
    for (auto path = znode::parent_path(root_); path != znode::kRootPath; path = znode::parent_path(path))
        above.emplace_back(path);
    above.emplace_back(znode::kRootPath);  // a chroot may be missing too
    const auto found = co_await look_up(tree.client, std::move(above));
    for (const auto& node : found)
        if (!exists(node)) places_[hash_of_path(node.path)].acl_if_new = interned(client::parent_acl());
}

asio::awaitable<void> ImportCheck::add(Tree& tree, const std::vector<ExportedNode>& nodes) {
    constexpr std::size_t kSlice = 256;
    if (!begun_) co_await begin(tree);
    for (auto next = nodes.begin(); next != nodes.end();) {
        std::vector<std::pair<const ExportedNode*, bool>> slice;  // true: it is looked up
        std::vector<std::string> paths;
        std::set<std::string_view> missing;  // so their children need no look-up
        for (; next != nodes.end() && slice.size() < 16 * kSlice && paths.size() < kSlice; ++next) {
            if (next->kind == znode::Kind::kEphemeral) continue;
            const auto parent = znode::parent_path(next->path);
            const bool may_exist = !place_of(parent).acl_if_new && !missing.contains(parent);
            slice.emplace_back(&*next, may_exist);
            if (may_exist) {
                paths.push_back(next->path);
            } else {
                missing.insert(next->path);
            }
        }
        const auto found = co_await look_up(tree.client, std::move(paths));
        co_await require_admission(tree.client, found);
        auto answer = found.begin();
        for (const auto& [node, asked] : slice) {
            if (asked && exists(*answer)) {
                co_await note_existing(tree, *node, *answer);
            } else {
                note_new(*node);
            }
            if (asked) ++answer;
            counters_.add(*node);
        }
        note_counters(counters_.take_if_many());
        co_await run_trials(tree);
    }
}

asio::awaitable<void> ImportCheck::finish(Tree& tree) {
    note_counters(counters_.take_all());
    if (gaps_ > options_.counters.budget) throw over_budget(widest_gap_.second, gaps_, options_.counters);
    if (new_bytes_ > tree.bounds.request_bytes) co_await require_memory(tree, root_, new_bytes_);
    co_await run_trials(tree);
    co_await try_largest(tree);
}

void ImportCheck::require_protection(const ExportedNode& node) const {
    if (options_.leaves_open) return;
    if (auto why = why_exposed(node, tenants_); !why.empty())
        throw Failure{Errc::kInvalidAcl, node.path, std::move(why)};
}

void ImportCheck::require_digests(const ExportedNode& node, std::string_view otherwise) const {
    if (options_.incomplete == Incomplete::kAccept || !wire::hides_digests(node.acl)) return;
    throw Failure{Errc::kInvalidAcl, node.path,
                  fmt::format("the export lacks the password digests in the ACL of {}, so {}{}", printable(node.path),
                              otherwise, kIncompleteHint)};
}

void ImportCheck::note_new(const ExportedNode& node) {
    require_protection(node);
    const auto hash = hash_of_path(node.path);
    if (options_.existing == Existing::kFail && std::ranges::equal_range(paths_, hash).size() > 1)
        throw Failure{Errc::kNodeExists, node.path, fmt::format("the export has {} twice", printable(node.path))};
    require_digests(node, "their users would be locked out");
    const auto parent = znode::parent_path(node.path);
    const auto* above = place_of(parent).acl_if_new;
    const auto acls_before = acls_.size();
    const auto* own = interned(node.acl);
    if (acls_.size() != acls_before) new_bytes_ += znode::AclTable::memory_bytes_of(node.acl);
    if (tried_.emplace(Action::kCreate, above, above ? 0 : hash_of_path(parent), own, node.kind).second)
        trials_.push_back({Action::kCreate, {node.path, "", node.acl, node.kind, node.ttl_ms}, above != nullptr});
    if (const auto place = places_.find(hash); place != places_.end()) place->second.acl_if_new = own;
    const bool may_be_open = node.acl == client::open_acl() || node.acl == client::parent_acl();
    const bool plain = node.kind == znode::Kind::kPersistent && !places_.contains(hash) && may_be_open;
    new_bytes_ += memory_of_node(node.path, node.bytes().size(), plain);
    note_size(node, wire::encoded(node.acl).size() + (node.kind == znode::Kind::kTtl ? sizeof node.ttl_ms : 0));
}

asio::awaitable<void> ImportCheck::note_existing(Tree& tree, const ExportedNode& node, const LookedUp& found) {
    if (options_.existing == Existing::kFail && node.path != znode::kRootPath)
        throw Failure{Errc::kNodeExists, node.path};
    const auto hash = hash_of_path(node.path);
    if (const auto place = places_.find(hash); place != places_.end())
        place->second.creations = creations_of(found.stat);
    if (!overwrites(options_.existing, found.stat)) co_return;
    require_protection(node);
    if (!node.lacks_data) {
        const bool acl_is_known = !found.error && !wire::hides_digests(found.acl);
        if (tried_.emplace(Action::kSet, nullptr, acl_is_known ? 0 : hash, interned(found.acl), node.kind).second)
            trials_.push_back({Action::kSet, {node.path, "", {}}});
        note_size(node, 0);
    }
    if (znode::redacted(found.acl) != node.acl) require_digests(node, "the node would keep its other ACL");
    if (node.lacks_acl || found.acl == node.acl || wire::hides_digests(node.acl)) co_return;
    const client::VersionOptions never{.version = kNoSuchVersion};  // a server checks the version last
    const auto [error, stat] = co_await tree.client.set_acl(node.path, node.acl, never, kAsValue);
    if (error && error != Errc::kBadVersion) throw Failure{error, node.path};
}

void ImportCheck::note_size(const ExportedNode& node, std::size_t bytes) {
    bytes += node.path.size() + node.bytes().size();
    if (bytes > largest_.first) largest_ = {bytes, node.path};
}

void ImportCheck::note_counters(const NeededCounters::ByPath& needed) {
    if (options_.counters.may_stay_behind) return;
    for (const auto& [path, counter] : needed) {
        const auto [acl, creations] = place_of(path);
        const auto gap = counter.required() - std::max(creations, counter.children);
        if (gap <= 0 || (counter.of_container && counter.children == 0)) continue;
        gaps_ += gap;
        if (gap > widest_gap_.first) widest_gap_ = {gap, path};
        if (tried_.emplace(Action::kAdvance, nullptr, acl ? 0 : hash_of_path(path), acl, znode::Kind::kPersistent)
                .second)
            trials_.push_back({Action::kAdvance, {path, "", {}}, acl != nullptr});
    }
}

asio::awaitable<void> ImportCheck::run_trials(Tree& tree) {
    auto bounds = tree.bounds.of_parts();
    std::set<std::string, std::less<>> created;
    const Transaction::AddStep add = [&](std::size_t step, Transaction& part) {
        if (part.empty()) created.clear();
        add_trial(trials_[step], part, created);
    };
    bool lost_alone = false;
    for (std::size_t done = 0; done < trials_.size();) {
        auto part = Transaction::cut(done, trials_.size(), bounds, add);
        part.check(std::string(znode::kRootPath), {.version = kNoSuchVersion});
        const auto outcome = co_await part.commit(tree.client);
        if (outcome.error == Errc::kConnectionLoss && !lost_alone) {  // it may be above the server's jute.maxbuffer
            lost_alone = part.end() - done == 1;
            bounds.steps = (part.end() - done + 3) / 4;
            continue;
        }
        lost_alone = false;
        const bool chroot_is_far =
            outcome.error == Errc::kNoNode && outcome.path == znode::kRootPath;  // its parent is missing too
        if (!outcome.error || outcome.step == part.end() || chroot_is_far) {
            done = part.end();
        } else if (outcome.error == Errc::kNodeExists && options_.existing != Existing::kFail) {
            done = outcome.step + 1;  // somebody else has just created it
        } else if (trials_[outcome.step].action == Action::kAdvance && !client::is_retryable(outcome.error)) {
            throw counter_refused(trials_[outcome.step].node.path, outcome.error);
        } else {
            throw Failure{outcome.error, outcome.path};
        }
    }
    trials_.clear();
}

void ImportCheck::add_trial(const Trial& trial, Transaction& part, std::set<std::string, std::less<>>& created) const {
    const auto& path = trial.node.path;
    if (trial.action == Action::kSet) return part.set(path, trial.node.data);
    std::vector<std::string_view> missing;
    for (auto up = trial.action == Action::kCreate ? znode::parent_path(path) : std::string_view(path);
         trial.needs_new_nodes && place_of(up).acl_if_new && !created.contains(up); up = znode::parent_path(up)) {
        missing.push_back(*created.emplace(up).first);
    }
    for (const auto up : missing | std::views::reverse)
        part.create(std::string(up), "", {.acl = place_of(up).acl_if_new});
    if (trial.action == Action::kAdvance) {
        part.check(path);
        add_advance(part, path);
    } else if (created.insert(path).second) {
        add_create(part, trial.node);
    }
}

/// Sends a request of that size that fails in any case. A server closes the connection if it is too large.
asio::awaitable<void> ImportCheck::try_largest(Tree& tree) const {
    constexpr std::size_t kHarmlessBytes = 512;
    const auto& [bytes, path] = largest_;
    if (bytes <= kHarmlessBytes) co_return;
    Transaction part;
    part.set(std::string(znode::kRootPath), std::string(bytes - 1, 'x'), kNoSuchVersion);
    auto outcome = co_await part.commit(tree.client);
    if (outcome.error == Errc::kConnectionLoss) outcome = co_await part.commit(tree.client);
    if (outcome.error == Errc::kConnectionLoss)
        throw Failure{outcome.error, path,
                      fmt::format("the server closes the connection at the {} bytes of {}: raise its jute.maxbuffer",
                                  bytes, printable(path))};
    if (outcome.error == Errc::kRequestTooLarge || client::is_retryable(outcome.error))
        throw Failure{outcome.error, path};
}

ImportCheck::Place ImportCheck::place_of(std::string_view path) const {
    const auto found = places_.find(hash_of_path(path));
    return found == places_.end() ? Place() : found->second;
}

const wire::AclList* ImportCheck::interned(const wire::AclList& acl) {
    return &acls_.try_emplace(wire::encoded(acl), acl).first->second;
}

}  // namespace zabd::ops::subtree
