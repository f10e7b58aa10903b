// GET /api/v1/tree/PATH?recursive=true: streams a subtree as of one position, one line of JSON per node.
#include "admin/api/tree_reads.hpp"
#include "admin/ask.hpp"
#include "admin/auth/path_visibility.hpp"
#include "admin/body.hpp"
#include "admin/json_text.hpp"
#include "admin/reply.hpp"
#include "base/assert.hpp"
#include "ops/subtree/tenant_places.hpp"
#include "wire/hidden_digests.hpp"
#include "znode/tenants.hpp"

#include <nlohmann/json.hpp>

#include <limits>
#include <memory>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using nlohmann::json;

struct ExportOptions {
    std::string path;
    std::optional<DataShown> data{};
    bool acl = false;
};

ExportOptions parse_export_options(const Call& call) {
    Parameters parameters(call.request);
    ExportOptions wanted{.path = znode_path(call), .acl = parameters.flag("acl")};
    const auto format = format_parameter(parameters);
    constexpr auto kAll = std::numeric_limits<std::int32_t>::max();
    const auto data_max = static_cast<std::size_t>(parameters.number("data_max", 0, kAll).value_or(kAll));
    if (parameters.flag("data")) wanted.data = DataShown{format, data_max};
    for (const auto* other : {"recursive", "size"}) static_cast<void>(parameters.flag(other));
    parameters.finish();
    return wanted;
}

/// The next page is read after the client has received the last one, so a slow client costs the memory of one page, not
/// of the tree.
class TreeExport {
public:
    TreeExport(const TreeReader& reader, const Call& call)
        : wanted_(parse_export_options(call)),
          snapshot_(reader, wanted_.path, {.values = wanted_.data.has_value(), .acls = wanted_.acl}),
          memory_(call.request.memory) {}

    /// Only an export with ACLs can be imported.
    asio::awaitable<void> read_tenants(server::Queries& queries) {
        if (!wanted_.acl) co_return;
        const auto query = [path = wanted_.path](server::QueryContext& context) {
            const auto& all = context.core().inspect().tenants();
            ops::subtree::TenantPlaces places;
            if (const auto* tenant = all.covering(path)) places.names.emplace(tenant->subtree, tenant->name);
            for (const auto* tenant : all.below(path)) places.names.emplace(tenant->subtree, tenant->name);
            return places;
        };
        tenants_ = co_await ask(queries, query);
    }

    /// Makes the text of the next page.
    asio::awaitable<wire::Position> read() {
        std::string().swap(text_);
        memory_->reset(0);
        const auto page = co_await snapshot_.next_page(*memory_);
        text_.reserve(3 * page.entries.size());
        const bool whole = wire::for_each_entry<wire::SubtreeNode>(page.entries, [&](const wire::SubtreeNode& node) {
            const bool may_have_tenant = node.readable && !tenants_.names.empty();
            const auto tenant = may_have_tenant ? tenants_.tenant_at(wire::absolute_path(wanted_.path, node.path)) : "";
            append_export_line(text_, wanted_.path, node, wanted_.data, wanted_.acl, tenant);
            hidden_ |= !node.readable || wire::hides_digests(node.acl);
            ++nodes_;
        });
        ZABD_ASSERT(whole);
        complete_ = page.head.status == wire::BatchStatus::kComplete;
        if (complete_) {
            json end{{"end", true}, {"nodes", nodes_}};
            put_hidden(end, hidden_);
            text_ += json_text(end) + "\n";
        }
        if (!memory_->try_reserve(text_.capacity())) text_.shrink_to_fit();
        memory_->keep(text_.capacity());
        co_return page.head.position;
    }
    [[nodiscard]] bool has_root() const { return nodes_ != 0; }

    /// After the first read().
    asio::awaitable<void> write(http::Stream& out) {
        try {
            for (;;) {
                co_await out.write(text_);
                if (complete_) co_return;
                co_await read();
            }
        } catch (const RequestFailed&) {
            // Abort, so that no client mistakes the export for complete.
            throw boost::system::system_error(asio::error::operation_aborted);
        }
    }

private:
    ExportOptions wanted_;
    SnapshotReader snapshot_;
    std::shared_ptr<http::Reservation> memory_;
    ops::subtree::TenantPlaces tenants_;
    std::string text_;
    std::size_t nodes_ = 0;
    bool hidden_ = false;
    bool complete_ = false;
};

}  // namespace

asio::awaitable<http::Response> stream_tree(server::Queries& queries, TreeReader reader, Call call) {
    const auto lines = std::make_shared<TreeExport>(reader, call);
    co_await lines->read_tenants(queries);
    const auto position = co_await lines->read();
    http::Response response;
    if (lines->has_root()) {
        response.content_type = "application/x-ndjson";
        response.stream = [lines](http::Stream& out) { return lines->write(out); };
    } else {
        response = error_reply(wire::ErrorCode::kNoNode, znode_path(call));
    }
    response.headers.emplace_back(kPositionHeader, wire::position_text(position));
    co_return response;
}

}  // namespace zabd::admin
