#include "admin/api/write_condition.hpp"

#include "admin/api/tree_reads.hpp"
#include "admin/body.hpp"
#include "admin/json_text.hpp"
#include "admin/preconditions.hpp"
#include "admin/read_gate.hpp"
#include "admin/reply.hpp"

#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using VersionField = std::int32_t wire::Stat::*;

WriteCondition unchanged(const wire::Stat& stat, VersionField version) {
    return {.present = client::VersionOptions{.version = stat.*version, .czxid = stat.czxid}};
}

/// The usual conditions need no read. Others are evaluated on the node as it is now, which must then stay so.
asio::awaitable<WriteCondition> condition_of(Services& services, const Call& call, const Preconditions& given,
                                             VersionField version) {
    if (given.match.empty() && given.none_match.front() == "*") co_return WriteCondition{.absent = true};
    if (given.none_match.empty() && given.match.size() == 1) {
        if (given.match.front() == "*") co_return WriteCondition{.present = client::VersionOptions()};
        if (const auto stat = stat_in_tag(given.match.front())) co_return unchanged(*stat, version);
    }
    co_await services.gate.confirm();
    const TreeReader reader(services.queries, call);
    const auto path = znode_path(call);
    const auto found = co_await reader.node(path, 0);
    const bool exists = found.error != wire::ErrorCode::kNoNode;
    if (exists && found.error != wire::ErrorCode::kOk) throw RequestFailed{error_reply(found.error, path)};
    if (!exists && given.match.empty()) co_return WriteCondition{.absent = true};
    const auto is_current = [&now = found.node.stat, version](std::string_view tag) {
        const auto stat = stat_in_tag(tag);
        return stat && stat->czxid == now.czxid && *stat.*version == now.*version;
    };
    if (!exists || !given.match_holds(is_current) || !given.none_match_holds(is_current))
        throw RequestFailed{precondition_failed_reply()};
    co_return unchanged(found.node.stat, version);
}

asio::awaitable<http::Response> write_if(Services& services, ConditionalWrite write, VersionField version, Call call,
                                         Preconditions given) {
    const auto condition = co_await condition_of(services, call, given, version);
    auto task = write(services, std::move(call), condition);
    auto response = co_await std::move(task);
    if (response.status != 404 && response.status != 409) co_return response;
    const std::string code = parse_json(response.body).at("error").at("code");
    if (condition.absent ? code == "NodeExists" : code == "BadVersion" || code == "NoNode") response.status = 412;
    co_return response;
}

}  // namespace

client::VersionOptions WriteCondition::with(client::VersionOptions given) const {
    if (absent)
        throw BadRequest{
            "this write needs an existing node: use If-None-Match with PUT /api/v1/raw or POST /api/v1/tree"};
    if (!present || !present->czxid) return given;
    if ((given.version != client::kAnyVersion && given.version != present->version) ||
        (given.czxid && given.czxid != present->czxid))
        throw RequestFailed{precondition_failed_reply()};
    given.version = present->version;
    given.czxid = present->czxid;
    return given;
}

Handler conditional(Services& services, ConditionalWrite write, VersionField version) {
    return [&services, write, version](Call call) {
        auto given = Preconditions::of(call.request);
        if (given.empty()) return write(services, std::move(call), {});
        return write_if(services, write, version, std::move(call), std::move(given));
    };
}

}  // namespace zabd::admin
