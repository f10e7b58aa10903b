#include "client/refusals.hpp"

#include "base/number.hpp"
#include "client/four_letter_word.hpp"

namespace zabd::client {

bool Refusals::add(const std::string& server, Instant now) {
    const auto next = now + Millis(1'000);
    auto& ask_at = ask_at_.try_emplace(server, next).first->second;
    if (now < ask_at) return false;
    ask_at = next;
    return true;
}

std::optional<Zxid> zxid_if_behind(std::string_view srvr, Zxid seen) {
    auto fields = fields_of(srvr, ": ");
    const auto zxid = parse_hex(fields["Zxid"]);
    if (!zxid || Zxid{*zxid} >= seen || fields["Mode"] == "read-only") return std::nullopt;
    return Zxid{*zxid};
}

}  // namespace zabd::client
