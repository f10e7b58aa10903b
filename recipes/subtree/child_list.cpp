#include "recipes/subtree/child_list.hpp"

#include "base/assert.hpp"
#include "base/big_endian.hpp"
#include "wire/jute.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace zabd::recipes::subtree {
namespace {

constexpr std::size_t kCountBytes = sizeof(std::int32_t);

std::string_view name_at(const char* entry) { return {entry + kCountBytes, load_big_endian<std::uint32_t>(entry)}; }

/// A plain listing reads as a last page without summaries, whose tag is its count.
std::optional<wire::ChildrenPage> page_in(std::string_view reply) {
    const auto tag = wire::Decoder(reply).get_int();
    if (tag == wire::kPageTag) return wire::decoded<wire::ChildrenPage>(reply);
    const auto stat_bytes = wire::encoded_bytes_min<wire::Stat>();
    if (reply.size() < kCountBytes + stat_bytes) return std::nullopt;
    const auto stat = wire::decoded<wire::Stat>(reply.substr(reply.size() - stat_bytes)).value_or(wire::Stat());
    return wire::ChildrenPage{tag, reply.substr(kCountBytes, reply.size() - kCountBytes - stat_bytes), {}, 0, stat};
}

}  // namespace

bool ChildList::add(std::string reply) {
    ZABD_ASSERT(needs_page());
    if (taken_ != 0) {
        replies_.clear();
        entries_.clear();
        taken_ = bytes_ = 0;
    }
    bytes_ += reply.size();
    const auto page = page_in(replies_.emplace_front(std::move(reply)));
    if (!page || (paged_ && page->tag != wire::kPageTag)) return false;
    if (!paged_) stat_ = page->stat;
    paged_ = page->tag == wire::kPageTag;
    if (!index(page->entries)) return false;
    cursor_ = page->next;
    complete_ = cursor_.empty();
    if (std::cmp_greater(page->list_bytes, kSortedBytesMax)) sorted_ = false;
    if (complete_ && sorted_) std::ranges::sort(entries_, {}, name_at);
    return true;
}

bool ChildList::index(std::string_view entries) {
    wire::Decoder in(entries);
    while (!in.rest().empty()) {
        entries_.push_back(in.rest().data());
        std::string_view name;
        wire::decode(in, name);
        if (wire::ChildSummary summary; paged_) wire::decode(in, summary);
    }
    return !in.failed();
}

std::optional<ChildList::Child> ChildList::take() {
    if (needs_page() || taken_ == entries_.size()) return std::nullopt;
    const auto name = name_at(entries_[taken_++]);
    const std::string_view summary(name.data() + name.size(),
                                   paged_ ? wire::encoded_bytes_min<wire::ChildSummary>() : 0);
    return Child{name, wire::decoded<wire::ChildSummary>(summary), complete_ && taken_ == entries_.size()};
}

}  // namespace zabd::recipes::subtree
