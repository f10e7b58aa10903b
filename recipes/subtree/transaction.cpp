#include "recipes/subtree/transaction.hpp"

#include "client/as_value.hpp"
#include "client/client.hpp"
#include "recipes/paths.hpp"

#include <algorithm>

namespace zabd::recipes::subtree {
namespace {

constexpr std::size_t kPartBytes = 128 << 10;  // other clients wait while a transaction is applied
constexpr std::size_t kPartSteps = 500;        // a rate limit counts each operation, and delays the next request
constexpr std::size_t kAclEntryBytes = 12;

}  // namespace

Bounds Bounds::of_parts() const {
    return {std::min(request_bytes, kPartBytes), std::min(steps, kPartSteps), chroot_bytes, parent_acl_bytes};
}

Transaction Transaction::cut(std::size_t begin, std::size_t end, Bounds bounds, const AddStep& add) {
    const auto filled = [&](std::size_t steps, std::size_t bytes_max) {
        Transaction made;
        made.bytes_ = kOperationBytes;
        made.chroot_bytes_ = bounds.chroot_bytes;
        made.parent_acl_bytes_ = bounds.parent_acl_bytes;
        for (made.end_ = begin; made.end_ < begin + steps && made.bytes_ <= bytes_max; ++made.end_)
            add(made.end_, made);
        return made;
    };
    if (begin == 0 && end <= bounds.steps)
        if (auto all = filled(end, bounds.request_bytes); all.bytes_ <= bounds.request_bytes) return all;
    const auto bytes_max = std::min(bounds.request_bytes, kPartBytes);
    auto part = filled(std::min({end - begin, bounds.steps, kPartSteps}), bytes_max);
    if (part.bytes_ <= bytes_max) return part;
    return filled(std::max(part.end_, begin + 2) - begin - 1, SIZE_MAX);  // without the step that did not fit
}

void Transaction::create(const std::string& path, std::string_view data, const client::CreateOptions& options) {
    multi_.create(path, data, options);
    note_probe(path, false);
    note(path, data.size());
    if (*options.acl == client::parent_acl() && parent_acl_bytes_ != 0) {
        bytes_ += parent_acl_bytes_;
        return;
    }
    for (const auto& entry : *options.acl) bytes_ += kAclEntryBytes + entry.id.scheme.size() + entry.id.id.size();
}

void Transaction::set(const std::string& path, const std::optional<std::string>& data, std::int32_t version,
                      std::optional<Zxid> czxid) {
    data ? multi_.set(path, *data, version) : multi_.set_null(path, version);
    multi_.if_czxid(czxid);
    note(path, data ? data->size() : 0);
}

void Transaction::remove(const std::string& path, const Condition& condition) {
    note_probe(path, true);
    multi_.remove(path, condition.version).if_czxid(condition.czxid, condition.aversion);
    note(path);
}

void Transaction::check(const std::string& path, const Condition& condition) {
    multi_.check(path, condition.version).if_czxid(condition.czxid, condition.aversion);
    note(path);
}

void Transaction::check_creations(const std::string& parent, const std::string& suffix) {
    const auto prefix = child_of(parent, "zabd-move-");  // nobody sees this node, so its ACL does not matter
    multi_.create(prefix, "", {.mode = client::CreateMode::kPersistentSequential, .acl = &client::open_acl()});
    note(parent, kOperationBytes);
    multi_.remove(prefix + suffix);
    note(parent, kOperationBytes);
    parents_checked_.insert(parent);
}

void Transaction::note_probe(const std::string& path, bool exists) {
    last_.path = path;
    last_.existed = exists;
    if (first_.path.empty()) first_ = last_;
}

void Transaction::note(const std::string& path, std::size_t bytes_more) {
    origins_.emplace_back(path, end_);
    bytes_ += kOperationBytes + chroot_bytes_ + path.size() + bytes_more;
}

boost::asio::awaitable<Transaction::Outcome> Transaction::commit(client::Client& client) const {
    Outcome outcome;
    if (empty()) co_return outcome;
    const auto [error, results] = co_await client.multi(multi_, client::kAsValue);
    if (!error) co_return outcome;
    outcome.error = error;
    const auto failed = std::ranges::find(results, outcome.error, &client::MultiResult::error);
    std::tie(outcome.path, outcome.step) = origins_.at(failed == results.end() ? 0 : failed - results.begin());
    co_return outcome;
}

boost::asio::awaitable<Transaction::Outcome> Transaction::commit_across_loss(client::Client& client) const {
    const auto outcome = co_await commit(client);
    if (outcome.error != client::Errc::kConnectionLoss || first_.path.empty()) co_return outcome;
    const auto first = co_await first_.has_changed(client);
    if (first != true) co_return outcome;
    const auto last = co_await last_.has_changed(client);
    co_return last == true ? Outcome() : outcome;
}

Failure Transaction::Outcome::failure(std::size_t done, std::size_t tried, std::string effect) const {
    if (client::may_have_been_applied(error)) {
        effect += "; the next " + std::to_string(tried) + " writes were applied all together or not at all";
    } else if (done == 0) {
        effect.clear();
    }
    return {error, path, "", std::move(effect)};
}

boost::asio::awaitable<bool> Transaction::shrink_after_loss(client::Client& client, std::size_t begin,
                                                            Bounds& bounds) const {
    const auto steps = end_ - begin;
    if (steps == 1) co_return false;
    bounds.steps = (steps + 3) / 4;
    if (first_.path.empty()) co_return true;
    const auto changed = co_await first_.has_changed(client);
    co_return changed == false;
}

boost::asio::awaitable<std::optional<bool>> Transaction::Probe::has_changed(client::Client& client) const {
    const client::ReadOptions options{.linearizable = true};
    const auto [error, stat] = co_await client.exists(path, options, client::kAsValue);
    if (error) co_return std::nullopt;
    co_return stat.has_value() != existed;
}

}  // namespace zabd::recipes::subtree
