#include "ops/subtree/counters.hpp"

#include "base/number.hpp"
#include "base/text.hpp"
#include "client/client.hpp"
#include "ops/subtree/tree.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>
#include <utility>

namespace zabd::ops::subtree {
namespace {

namespace asio = boost::asio;
using client::Errc;

constexpr std::size_t kExamplesMax = 5;
constexpr const char* kBehindHint =
    ". If numbers may repeat, add --allow-counters-behind, or allow_counters_behind over HTTP";

/// Ids and Unix times end with ten digits too. So a number far above the parent's counter needs more evidence.
std::optional<std::int64_t> sequence_number_of(std::string_view path, const NeededCounter& parent) {
    constexpr std::size_t kDigits = 10;
    constexpr std::int64_t kNear = 1'000'000;
    const auto digits = path.substr(path.find_last_not_of("0123456789") + 1);
    if (digits.size() < kDigits) return std::nullopt;
    const auto number = parse_number<std::int32_t>(digits.substr(digits.size() - kDigits));
    if (!number || number == INT32_MAX) return std::nullopt;
    const bool is_near = *number < parent.of_source.value_or(0) + kNear;
    const bool looks_sequential = digits.size() == kDigits && (digits.starts_with('0') || !parent.of_source);
    return is_near || looks_sequential ? number : std::nullopt;
}

bool concerns_one_node(std::error_code error) {
    return error == Errc::kNoAuth || error == Errc::kQuotaExceeded || error == Errc::kNoNode ||
           error == Errc::kNodeExists || error == Errc::kNoChildrenForEphemerals;
}

}  // namespace

void NeededCounters::add(const ExportedNode& node) {
    if (node.kind == znode::Kind::kEphemeral) return;
    last_ = node.path;
    if (node.counter > 0) {
        auto& own = entry(node.path);
        own.of_source = node.counter;
        own.of_container = node.kind == znode::Kind::kContainer;
    }
    if (node.path == root_) return;
    auto& parent = entry(znode::parent_path(node.path));
    ++parent.children;
    if (const auto number = sequence_number_of(node.path, parent))
        parent.above_names = std::max(parent.above_names, *number + 1);
}

std::int64_t NeededCounters::of(std::string_view path) const {
    const auto found = by_path_.find(path);
    return found == by_path_.end() ? 0 : found->second.value();
}

NeededCounters::ByPath NeededCounters::behind() const {
    auto found = by_path_;
    std::erase_if(found, [](const auto& one) { return !one.second.is_behind(); });
    return found;
}

NeededCounters::ByPath NeededCounters::take_if_many() {
    constexpr std::size_t kHeldBytesMax = 4 << 20;
    if (bytes_added_ < kHeldBytesMax) return {};
    auto taken = take_all();
    for (std::string_view path = last_;; path = znode::parent_path(path)) {
        if (const auto open = taken.find(path); open != taken.end()) by_path_.insert(taken.extract(open));
        if (path == znode::kRootPath) return taken;
    }
}

NeededCounters::ByPath NeededCounters::take_all() {
    bytes_added_ = 0;
    return std::exchange(by_path_, {});
}

NeededCounter& NeededCounters::entry(std::string_view path) {
    if (const auto found = by_path_.find(path); found != by_path_.end()) return found->second;
    bytes_added_ += sizeof(ByPath::value_type) + path.size();
    return by_path_[std::string(path)];
}

asio::awaitable<void> CounterAdvancer::advance(NeededCounters::ByPath needed, std::string effect) {
    std::erase_if(needed, [](const auto& one) { return !one.second.is_behind(); });
    // After a move, only these messages have the source's counters.
    effect += "; sequence counters may be behind";
    for (const auto& [path, counter] : needed | std::views::take(kExamplesMax))
        effect += fmt::format("; {} needs {}", printable(path), counter.value());
    auto gaps = co_await measure(needed, effect);
    grant(gaps);
    co_await write(gaps, effect);
    for (const auto& gap : gaps) {
        if (gap.refusal == Errc::kNoNode) continue;
        if (gap.refusal) {
            note_behind(gap.path, needed.at(gap.path), gap.now,
                        "cannot create and delete a child: " + gap.refusal.message());
        } else if (gap.granted < gap.whole) {
            note_behind(gap.path, needed.at(gap.path), gap.now + gap.granted,
                        fmt::format("by {}; all counters together advance by at most {}", gap.whole - gap.granted,
                                    options_.budget));
        }
    }
}

asio::awaitable<std::vector<CounterAdvancer::Gap>> CounterAdvancer::measure(const NeededCounters::ByPath& needed,
                                                                            const std::string& effect) {
    constexpr std::size_t kLookUpsMax = 256;
    std::vector<Gap> gaps;
    for (auto next = needed.begin(); next != needed.end();) {
        std::vector<std::string> paths;
        for (; next != needed.end() && paths.size() < kLookUpsMax; ++next) paths.push_back(next->first);
        const auto found = co_await look_up(tree_.client, std::move(paths));
        for (const auto& node : found) {
            if (node.error && !concerns_one_node(node.error)) throw Failure{node.error, node.path, "", effect};
            const auto& counter = needed.at(node.path);
            if (node.error == Errc::kNoAuth)
                note_behind(node.path, counter, counter.children, "its ACL forbids reading the counter");
            if (node.error || (counter.of_container && node.stat.num_children == 0)) continue;
            const auto now = creations_of(node.stat);
            if (now < counter.value())
                gaps.push_back({node.path, std::max(counter.above_names, now) - now, counter.value() - now, now});
        }
    }
    co_return gaps;
}

void CounterAdvancer::grant(std::vector<Gap>& gaps) {
    for (const auto goal : {&Gap::to_names, &Gap::whole}) {
        std::ranges::stable_sort(gaps, {}, goal);
        for (auto& gap : gaps) {
            const auto more = gap.*goal - gap.granted;
            if (more > options_.budget - spent_) continue;
            gap.granted += more;
            spent_ += more;
        }
    }
}

asio::awaitable<void> CounterAdvancer::write(std::vector<Gap>& gaps, const std::string& effect) {
    std::size_t total = 0;
    std::vector<std::size_t> ends;  // of each gap's steps
    ends.reserve(gaps.size());
    for (const auto& gap : gaps) ends.push_back(total += static_cast<std::size_t>(gap.granted));
    const auto gap_at = [&](std::size_t step) -> Gap& {
        return gaps[std::ranges::upper_bound(ends, step) - ends.begin()];
    };
    const Transaction::AddStep add = [&](std::size_t step, Transaction& part) {
        if (const auto& gap = gap_at(step); !gap.refusal) add_advance(part, gap.path);
    };
    auto bounds = tree_.bounds;
    for (std::size_t done = 0; done < total;) {
        const auto part = Transaction::cut(done, total, bounds, add);
        const auto outcome = co_await part.commit(tree_.client);
        if (concerns_one_node(outcome.error)) {
            gap_at(outcome.step).refusal = outcome.error;
            continue;
        }
        if (outcome.error == Errc::kConnectionLoss) {  // if the part was applied after all, some numbers are skipped
            const bool retry = co_await part.shrink_after_loss(tree_.client, done, bounds);
            if (retry) continue;
        }
        if (outcome.error) throw Failure{outcome.error, gap_at(outcome.step).path, "", effect};
        done = part.end();
    }
}

void CounterAdvancer::note_behind(const std::string& path, const NeededCounter& needed, std::int64_t reached,
                                  const std::string& why) {
    if (failed_.empty() && reached < needed.required()) failed_ = path;
    if (++behind_ <= kExamplesMax)
        examples_.push_back(fmt::format("{} ({}) needs {}", printable(path), why, needed.value()));
}

std::optional<std::string> CounterAdvancer::finish(const std::string& effect) const {
    if (behind_ == 0) return std::nullopt;
    auto text = fmt::format(
        "the sequence counters of {} nodes stay behind, so sequential creates there may reuse numbers or fail: {}{}. "
        R"(To advance one, pipe {{"path":"","sequence_counter":N}} into `zabctl import PATH --existing skip )"
        "--advance-max N`, or import offline with `zabd import --tree`",
        behind_, fmt::join(examples_, ", "), behind_ > examples_.size() ? " and others" : "");
    if (failed_.empty() || options_.may_stay_behind) return text;
    throw Failure{Errc::kBadArguments, failed_, text + kBehindHint, effect};
}

Failure over_budget(const std::string& path, std::int64_t steps, const CounterOptions& options) {
    return {Errc::kBadArguments, path,
            fmt::format("the sequence counters, above all that of {}, must advance by {}, but the limit is {}. Raise "
                        "zabctl's --advance-max, or import offline with `zabd import --tree`{}",
                        printable(path), steps, options.budget, kBehindHint)};
}

Failure counter_refused(const std::string& path, std::error_code error) {
    return {error == Errc::kNoAuth ? error : make_error_code(Errc::kBadArguments), path,
            fmt::format("the sequence counter of {} cannot advance, which needs reading the node, and creating and "
                        "deleting a child: {}{}",
                        printable(path), error.message(), kBehindHint)};
}

}  // namespace zabd::ops::subtree
