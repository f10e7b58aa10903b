#include "client/added_identities.hpp"

#include "base/assert.hpp"
#include "wire/jute.hpp"

#include <algorithm>
#include <utility>

namespace zabd::client {

void AddedIdentities::add(RequestNumber number, std::string frame, std::unique_ptr<Call> call, Instant deadline) {
    ZABD_ASSERT(identities_.empty() || identities_.back().number < number);
    identities_.push_back({number, std::move(frame), std::move(call), deadline});
}

void AddedIdentities::append_frames(std::string& out) const {
    for (const auto& identity : identities_) wire::Encoder(out).put_counted(identity.frame);
}

std::optional<std::unique_ptr<Call>> AddedIdentities::answer() {
    ZABD_ASSERT(answered_ <= identities_.size());
    if (answered_ == identities_.size()) return std::nullopt;
    return std::move(identities_[answered_++].call);
}

Calls AddedIdentities::cancel(const std::vector<RequestNumber>& numbers) {
    Calls calls;
    for (auto& identity : identities_) {
        if (identity.call && std::ranges::binary_search(numbers, identity.number))
            calls.push_back(std::move(identity.call));
    }
    return calls;
}

Instant AddedIdentities::find_late(Instant now, std::vector<RequestNumber>& late) const {
    return find_late_in(identities_, now, late);
}

Calls AddedIdentities::take_calls() { return take_calls_of(identities_); }

bool AddedIdentities::has_calls() const {
    return std::ranges::any_of(identities_, [](const Identity& identity) { return identity.call != nullptr; });
}

}  // namespace zabd::client
