#include "zab/member_lists.hpp"

#include "zab/configuration.hpp"

#include <algorithm>

namespace zabd::zab {

namespace {

constexpr std::string_view kFormerKey = "former=";

}  // namespace

MemberLists::MemberLists(std::string_view text) {
    for (const auto line : wire::list_items(text)) {
        if (!line.starts_with(kFormerKey)) break;
        std::string former(line.substr(kFormerKey.size()));
        std::ranges::replace(former, ' ', '\n');
        propose(former);
    }
    propose(without_former(text));
}

std::string_view MemberLists::without_former(std::string_view text) {
    while (text.starts_with(kFormerKey) && text.contains('\n')) text.remove_prefix(text.find('\n') + 1);
    return text;
}

void MemberLists::propose(std::string_view config_text) {
    auto lines = wire::readable_server_lines(config_text);
    lines.version = Zxid{};
    auto membership = quorums_of(lines);
    if (!membership) return;
    std::erase_if(lists_, [&](const List& list) { return list.membership.has_quorums_of(*membership); });
    lists_.push_back({std::move(lines), std::move(*membership)});
}

bool MemberLists::commit() {
    if (lists_.size() < 2) return false;
    lists_.erase(lists_.begin(), lists_.end() - 1);
    return true;
}

const MemberLists::List* MemberLists::overruling(const Membership& ours) const {
    return lists_.empty() || lists_.back().membership.has_quorums_of(ours) ? nullptr : &lists_.back();
}

std::string MemberLists::former_text() const {
    std::string text;
    for (std::size_t i = 0; i + 1 < lists_.size(); ++i) {
        auto line = lines_text_of(lists_[i].lines);
        std::replace(line.begin(), line.end() - 1, '\n', ' ');
        text.append(kFormerKey).append(line);
    }
    return text;
}

std::string voters_text(const Membership& members) {
    std::string text;
    for (const auto voter : members.voters()) text.append(text.empty() ? "" : " ").append(wire::server_key(voter));
    return text;
}

}  // namespace zabd::zab
