#include "wire/feed.hpp"

#include "base/number.hpp"
#include "base/text.hpp"

namespace zabd::wire {

std::string position_text(Position position) { return history_text(position.history) + "-" + hex(position.zxid); }

std::optional<Position> parse_position(std::string_view text) {
    const auto dash = text.find('-');
    if (dash == std::string_view::npos) return std::nullopt;
    const auto history = parse_history(text.substr(0, dash));
    const auto zxid = parse_hex(text.substr(dash + 1));
    if (!history || !zxid) return std::nullopt;
    return Position{*history, Zxid{*zxid}};
}

std::string_view relative_path(std::string_view root, std::string_view path) {
    return root == "/" && path != root ? path : path.substr(root.size());
}

std::string absolute_path(std::string_view root, std::string_view relative) {
    return std::string(root == "/" && !relative.empty() ? "" : root).append(relative);
}

}  // namespace zabd::wire
