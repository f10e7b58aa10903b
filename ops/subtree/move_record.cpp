#include "ops/subtree/move_record.hpp"

#include "base/number.hpp"
#include "base/text.hpp"
#include "client/as_value.hpp"

#include <fmt/format.h>

#include <sstream>
#include <utility>

namespace zabd::ops::subtree {
namespace {

namespace asio = boost::asio;
using client::Errc;
using client::kAsValue;

constexpr std::string_view kRecordPrefix = "zabd move ";

/// For each of `found`, whether it has the data of its counterpart.
asio::awaitable<std::vector<bool>> compare_data(client::Client& client, const std::vector<FoundNode>& wanted,
                                                const std::vector<LookedUp>& found) {
    constexpr std::size_t kReadBytesMax = 64 << 10;
    std::vector<bool> same(found.size());
    for (std::size_t next = 0; next < found.size();) {
        client::MultiRead reads;
        std::vector<std::size_t> asked;
        for (std::size_t bytes = 0; next < found.size() && bytes < kReadBytesMax; ++next) {
            const auto size = wanted[next].bytes().size();
            same[next] = !found[next].error && std::cmp_equal(found[next].stat.data_length, size);
            if (!same[next] || size == 0) continue;
            reads.get(found[next].path);
            asked.push_back(next);
            bytes += Transaction::kOperationBytes + found[next].path.size() + size;
        }
        if (asked.empty()) continue;
        const auto [error, results] = co_await client.multi_read(reads, kAsValue);
        if (error) throw Failure{error, found[asked[0]].path};
        for (std::size_t i = 0; i < asked.size(); ++i) {
            if (results.at(i).error) throw Failure{results[i].error, found[asked[i]].path};
            same[asked[i]] = results[i].data == wanted[asked[i]].bytes();
        }
    }
    co_return same;
}

}  // namespace

MoveRecord::MoveRecord(std::string from, std::string to)
    : from_(std::move(from)), to_(std::move(to)), path_(to_ + ".zabd-move") {}

asio::awaitable<void> MoveRecord::read(client::Client& client) {
    const auto [error, node] = co_await client.get(path_, kAsValue);
    if (error && error != Errc::kNoNode && error != Errc::kNoAuth) throw Failure{error, path_};
    if (error || !node.data.starts_with(kRecordPrefix)) co_return;
    found_ = node.stat;
    std::string czxid;
    std::string unchanged;
    std::string stopped;
    std::istringstream lines(node.data.substr(kRecordPrefix.size()));
    std::string rest;
    std::getline(lines >> czxid >> unchanged >> stopped, rest);
    for (NeededCounter counter;
         std::getline(lines >> counter.of_source.emplace() >> counter.above_names >> counter.of_container, rest);)
        counters_[to_ + rest.substr(std::min<std::size_t>(rest.size(), 1))] = counter;
    begin(Zxid{parse_hex(czxid).value_or(0)}, Zxid{parse_hex(unchanged).value_or(0)});
    stopped_ = Zxid{parse_hex(stopped).value_or(0)};
    const bool deleting = node.data == text(Phase::kDeleting);
    has_this_source_ = deleting || node.data == text(Phase::kCopying);
    if (stopped_ == Zxid{}) stopped_ = node.stat.mzxid;
    if (!deleting) co_return;
    std::vector<std::string> paths{from_, to_};
    const auto ends = co_await look_up(client, std::move(paths));
    source_is_gone_ = !exists(ends[0]) && !ends[1].error && ends[1].stat.czxid == node.stat.czxid;
}

bool MoveRecord::is_of(const wire::Stat& source, const LookedUp& target) const {
    return found_ && has_this_source_ && source.czxid == source_czxid_ && !target.error &&
           target.stat.czxid == found_->czxid;
}

void MoveRecord::begin(Zxid source_czxid, Zxid unchanged) {
    source_czxid_ = source_czxid;
    unchanged_ = unchanged;
    stopped_ = {};
}

std::string MoveRecord::text(Phase phase) const {
    auto text = fmt::format("{}{} {} {} {}{}", kRecordPrefix, hex(source_czxid_), hex(unchanged_), hex(stopped_), from_,
                            phase == Phase::kDeleting ? " (deleting)" : "");
    for (const auto& [path, counter] : counters_)
        text += fmt::format("\n{} {} {:d} {}", counter.required(), counter.value(), counter.of_container,
                            path.substr(to_.size()));
    return text;
}

void MoveRecord::add_creation(Transaction& part) const {
    if (found_) part.remove(path_, {.version = found_->version});
    part.create(path_, text(has_counters() ? Phase::kDeleting : Phase::kCopying), {.acl = &client::parent_acl()});
}

void MoveRecord::add_progress(Transaction& part, Phase phase) const { part.set(path_, text(phase)); }

asio::awaitable<void> MoveRecord::remove(client::Client& client) const {
    const auto [error] = co_await client.remove(path_, kAsValue);
    if (error && error != Errc::kNoNode && error != Errc::kNoAuth)
        throw Failure{error, path_, "", "all nodes were moved. Repeat the move to delete " + path_};
}

asio::awaitable<void> MoveRecord::reconcile(client::Client& client, std::vector<FoundNode>& copies) const {
    std::vector<std::string> paths;
    paths.reserve(copies.size());
    for (const auto& copy : copies) paths.push_back(copy.path);
    const auto found = co_await look_up(client, std::move(paths));
    const auto same = co_await compare_data(client, copies, found);
    std::vector<FoundNode> missing;
    for (std::size_t i = 0; i < copies.size(); ++i) {
        if (found[i].error == Errc::kNoNode) {
            missing.push_back(std::move(copies[i]));
        } else {
            co_await reconcile_node(client, copies[i], found[i], same[i]);
        }
    }
    copies = std::move(missing);
}

asio::awaitable<void> MoveRecord::reconcile_node(client::Client& client, const FoundNode& wanted, const LookedUp& found,
                                                 bool same_data) const {
    if (found.error) throw Failure{found.error, found.path};
    // If the original is newer than the move, somebody may have created both while the first run was still copying.
    const bool is_copy = found.stat.czxid <= stopped_ && (unchanged_ == Zxid{} || wanted.stat.czxid <= unchanged_);
    const bool original_written = wanted.stat.mzxid > unchanged_;
    const bool copy_written = !is_copy || found.stat.version != 0;
    const bool same_acl = wanted.acl == found.acl || wanted.acl == client::parent_acl();
    const bool acl_conflicts = !same_acl && (wanted.stat.aversion != 0) == (!is_copy || found.stat.aversion != 0);
    if ((!same_data && original_written == copy_written) || acl_conflicts || found.stat.ephemeral_owner != 0) {
        throw Failure{
            Errc::kBadVersion, found.path,
            fmt::format("{} and {} differ, and both may have been written since the move began: give them the "
                        "same data and ACL, or delete the outdated one",
                        from_ + found.path.substr(to_.size()), found.path)};
    }
    if (!same_data && original_written) {
        const client::VersionOptions options{.version = found.stat.version, .null_data = !wanted.data};
        const auto [error, stat] = co_await client.set(found.path, wanted.bytes(), options, kAsValue);
        if (error) throw Failure{error, found.path};
    }
    if (!same_acl && wanted.stat.aversion != 0) {
        const client::VersionOptions options{.version = found.stat.aversion};
        const auto [error, stat] = co_await client.set_acl(found.path, wanted.acl, options, kAsValue);
        if (error) throw Failure{error, found.path};
    }
}

}  // namespace zabd::ops::subtree
