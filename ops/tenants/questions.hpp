// Asks servers about tenants and access (wire/tenant_query.hpp), for zabctl and for HTTP.
//
// Format    Results are the JSON of /api/v1/tenants and /api/v1/can, which `zabctl --json` prints too.
// Errors    Refusal is thrown. So are the errors of the client.
// Use       Arguments that are references must outlive the coroutines.
#pragma once

#include "base/ids.hpp"
#include "wire/acl.hpp"
#include "wire/tenant_query.hpp"

#include <boost/asio/awaitable.hpp>
#include <nlohmann/json.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::client {
class Client;
}

namespace zabd::ops::tenants {

using Json = nlohmann::ordered_json;

struct Refusal {
    enum class Kind : std::uint8_t {
        kInvalid,
        kNoIdentity,  // the default grant would admit nobody
        kNotAllowed,
        kNoTenant,
        kExists,       // with another record
        kNotEmpty,     // the subtree of a tenant that is to be removed
        kUnconfirmed,  // `details` has "clients", and may have "missing"
        kUnsupported,  // by a member
        kIncomplete,   // the message says what has been done
    } kind = Kind::kInvalid;
    std::string message;
    Json details = Json::object();
};
/// The code of each kind in HTTP's errors.
inline constexpr std::array<std::string_view, 9> kRefusalCodes{"InvalidTenant", "NoIdentity",   "NoAuth",
                                                               "NoTenant",      "TenantExists", "NotEmpty",
                                                               "Unconfirmed",   "Unsupported",  "Incomplete"};

/// Gets one page from one member.
using Ask = std::function<boost::asio::awaitable<wire::TenantAnswer>(wire::TenantQuestion)>;
/// Through the client port, by default after a sync. The client has no chroot.
[[nodiscard]] Ask asking(client::Client& client, bool syncs = true);
/// Throws the answer's error, if it has one.
boost::asio::awaitable<wire::TenantAnswer> answer_of(const Ask& ask, wire::TenantQuestion question);

/// Of each member.
inline constexpr std::size_t kClientsListedMax = 1000;
/// All pages as one. It ends early after kClientsListedMax clients, and then `more` is still set.
boost::asio::awaitable<wire::TenantAnswer> all_pages(Ask ask, wire::TenantQuestion question);

struct Answers {
    std::map<ServerId, wire::TenantAnswer> answers;
    std::map<ServerId, std::string> missing;  // and why

    /// Counts an answer with an error as missing.
    void drop_errors();
    /// Sets "missing", unless there are none.
    void put_missing(Json& object) const;
};
struct Members {
    Ask one;
    /// all_pages() of each member.
    std::function<boost::asio::awaitable<Answers>(wire::TenantQuestion)> all;
};

[[nodiscard]] Json json_of(const wire::TenantView& view);

/// {"tenants": [...], "next": NAME or null}: at most `limit` of those that admit the caller, from the name `from` on.
boost::asio::awaitable<Json> list(const Ask& ask, std::string from = {}, std::size_t limit = SIZE_MAX);
/// The tenant, and in "members" its usage at each.
boost::asio::awaitable<Json> show(const Members& members, std::string name);

struct AccessQuestion {
    std::string operation;  // one of kOperations
    std::string path;
    std::vector<std::string> identities{};  // none: the caller's
};
inline constexpr std::array kOperations{wire::kRead, wire::kWrite, wire::kCreate, wire::kDelete, wire::kAdmin};
boost::asio::awaitable<Json> can(const Ask& ask, AccessQuestion question);

}  // namespace zabd::ops::tenants
