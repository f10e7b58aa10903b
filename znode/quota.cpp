#include "znode/quota.hpp"

#include "base/assert.hpp"
#include "base/number.hpp"
#include "base/text.hpp"
#include "znode/path.hpp"
#include "znode/tree.hpp"

namespace zabd::znode {

namespace {

constexpr std::string_view kLimitsName = "/zookeeper_limits";
constexpr std::string_view kStatsName = "/zookeeper_stats";

/// -1 if the text is not a number.
std::int64_t number_or_unset(std::string_view text) { return parse_number<std::int64_t>(text).value_or(-1); }

bool can_have_quota(std::string_view path) {
    return path.size() > 1 && path != kSystemPath && !path.starts_with("/zookeeper/");
}

}  // namespace

QuotaText parse_quota(std::string_view text) {
    constexpr std::size_t kTextBytesMax = 256;  // twice what all four items can take
    if (text.size() > kTextBytesMax) text = text.substr(0, text.find_last_of(",;", kTextBytesMax) + 1);
    QuotaText quota;
    while (!text.empty()) {
        const auto item = take_until(",;", text);
        const auto equals = item.find('=');
        if (equals == std::string_view::npos) continue;
        const auto key = item.substr(0, equals);
        const auto rest = item.substr(equals + 1);
        // Another '=' may follow the value: it introduces the hard limits.
        const auto value = number_or_unset(rest.substr(0, rest.find('=')));
        if (key == "count") quota.count = value;
        if (key == "bytes") quota.bytes = value;
        if (key == "countHardLimit") quota.count_hard = value;
        if (key == "byteHardLimit") quota.bytes_hard = value;
    }
    return quota;
}

std::string usage_text(std::int64_t count, std::int64_t bytes) {
    return "count=" + std::to_string(count) + ",bytes=" + std::to_string(bytes);
}

std::optional<QuotaNode> quota_node(std::string_view path) {
    if (!path.starts_with(kQuotaPath)) return std::nullopt;
    path.remove_prefix(kQuotaPath.size());
    if (!path.starts_with('/')) return std::nullopt;
    QuotaNode node;
    if (path.ends_with(kLimitsName)) {
        node = {QuotaNode::Role::kLimits, path.substr(0, path.size() - kLimitsName.size())};
    } else if (path.ends_with(kStatsName)) {
        node = {QuotaNode::Role::kStats, path.substr(0, path.size() - kStatsName.size())};
    }
    return can_have_quota(node.quota_path) ? std::optional(node) : std::nullopt;
}

std::string limits_path(std::string_view quota_path) {
    return std::string(kQuotaPath).append(quota_path).append(kLimitsName);
}

std::string stats_path(std::string_view quota_path) {
    return std::string(kQuotaPath).append(quota_path).append(kStatsName);
}

std::optional<std::string_view> Quotas::covering(std::string_view path) const {
    if (usage_of_.empty()) return std::nullopt;
    const auto deepest = paths_.deepest_covering(path);
    if (!deepest) return std::nullopt;
    return usage_of_.find(*deepest)->first;
}

QuotaDelta Quotas::usage(const Tree& tree, std::string_view quota_path) const {
    if (const auto known = usage_of_.find(quota_path); known != usage_of_.end()) return known->second;
    const auto sums = tree.sums_at(quota_path);
    QuotaDelta usage{.count = sums.nodes, .bytes = static_cast<std::int64_t>(sums.data_bytes)};
    const auto below = std::string(quota_path) + '/';
    for (auto deeper = usage_of_.lower_bound(below); deeper != usage_of_.end(); ++deeper) {
        if (!deeper->first.starts_with(below)) break;
        usage += -deeper->second;
    }
    return usage;
}

void Quotas::add(const Tree& tree, std::string_view quota_path) {
    if (usage_of_.contains(quota_path)) return;
    const auto usage_here = usage(tree, quota_path);
    if (auto* above = usage_above(quota_path)) *above += -usage_here;
    usage_of_.emplace(quota_path, usage_here);
    paths_.add(quota_path);
}

void Quotas::remove(std::string_view quota_path) {
    const auto found = usage_of_.find(quota_path);
    if (found == usage_of_.end()) return;
    if (auto* above = usage_above(quota_path)) *above += found->second;
    paths_.remove(quota_path);
    usage_of_.erase(found);
}

void Quotas::charge(std::string_view quota_path, QuotaDelta delta) {
    const auto found = usage_of_.find(quota_path);
    ZABD_ASSERT(found != usage_of_.end());
    found->second += delta;
    ZABD_ASSERT(found->second.count >= 0);
    ZABD_ASSERT(found->second.bytes >= 0);
}

QuotaDelta* Quotas::usage_above(std::string_view quota_path) {
    const auto above = covering(parent_path(quota_path));
    return above ? &usage_of_.find(*above)->second : nullptr;
}

void Quotas::check_invariants(const Tree& tree) const {
    Quotas recounted;
    for (const auto& [path, usage] : usage_of_) recounted.add(tree, path);
    ZABD_ASSERT(recounted.usage_of_ == usage_of_);
}

QuotaExcess quota_excess(const Tree& tree, const Quotas& quotas, std::string_view path, QuotaDelta delta,
                         QuotaDelta in_flight) {
    const auto quota_path = quotas.covering(path);
    if (!quota_path) return QuotaExcess::kNone;
    const Node* limits = tree.find(limits_path(*quota_path));
    if (!limits) return QuotaExcess::kNone;
    const auto limit = parse_quota(limits->data.view());
    auto usage = quotas.usage(tree, *quota_path);
    usage += in_flight;
    const auto exceeds = [&](std::int64_t count_max, std::int64_t bytes_max) {
        return (delta.count != 0 && count_max >= 0 && usage.count + delta.count > count_max) ||
               (delta.bytes != 0 && bytes_max >= 0 && usage.bytes + delta.bytes > bytes_max);
    };
    if (exceeds(limit.count_hard, limit.bytes_hard)) return QuotaExcess::kHard;
    return exceeds(limit.count, limit.bytes) ? QuotaExcess::kSoft : QuotaExcess::kNone;
}

}  // namespace zabd::znode
