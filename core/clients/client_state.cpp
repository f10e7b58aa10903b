#include "core/clients/client_state.hpp"

#include "base/assert.hpp"
#include "znode/acl_rules.hpp"

namespace zabd::core {
namespace {

/// An image has the fingerprints of tokens among its identities, so its format is that of earlier releases.
constexpr std::string_view kTokenInImage = "zabd-token";

}  // namespace

std::vector<std::string> Client::identity_names(std::size_t max) const {
    constexpr std::size_t kIdBytesMax = 512;
    std::vector<std::string> names;
    for (const auto& identity : identities) {
        if (names.size() == max) break;
        if (znode::is_other_spelling(identity, identities)) continue;
        const auto name = znode::public_id(identity).substr(0, kIdBytesMax);
        names.push_back(identity.scheme + (name.empty() ? "" : ":") + std::string(name));
    }
    return names;
}

std::optional<ClientImage> Client::image() const {
    const bool settled = phase == Phase::kNew || (phase == Phase::kOpen && !connected_read_only);
    if (!settled || queued() != 0 || unsent.has_events() || !due_feeds.empty() || login != Login::kNone)
        return std::nullopt;
    auto all = identities;
    if (presented)
        for (const auto& token : presented->tokens) all.push_back({std::string(kTokenInImage), token});
    return ClientImage{.address = status.address,
                       .port = status.port,
                       .established_ms = static_cast<std::int64_t>(status.established),
                       .session = session,
                       .timeout_ms = static_cast<std::int32_t>(timeout.count()),
                       .has_read_only_flag = has_read_only_flag,
                       .accepts_read_only = accepts_read_only,
                       .keyed_password = keyed_password,
                       .identities = std::move(all),
                       .watches = {},
                       .keeper = {.wide_xids = wide_xids != nullptr, .expected = expects_keeper}};
}

void Client::adopt(const ClientImage& from) {
    ZABD_ASSERT(phase == Phase::kNew);
    identities.clear();
    for (const auto& identity : from.identities) {
        only_reads = only_reads || identity == wire::Id{"token", "reader"};
        if (identity.scheme != kTokenInImage) {
            identities.push_back(identity);
            continue;
        }
        presentation().tokens.push_back(identity.id);
    }
    status.established = WallTime{from.established_ms};
    if (from.session == SessionId::kNone) return;
    phase = Phase::kOpen;
    session = status.session = from.session;
    timeout = status.timeout = Millis(from.timeout_ms);
    has_read_only_flag = from.has_read_only_flag;
    accepts_read_only = from.accepts_read_only;
    keyed_password = from.keyed_password;
    expects_keeper = from.keeper.expected;
    if (from.keeper.wide_xids) wide_xids = std::make_unique<WideXids>();
}

}  // namespace zabd::core
