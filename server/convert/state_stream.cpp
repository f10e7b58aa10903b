#include "server/convert/state_stream.hpp"

namespace zabd::server {
namespace {

class InitialSnapshot final : public storage::SnapshotSource {
public:
    [[nodiscard]] Zxid zxid() const override { return {}; }

    Result<bool> next(std::string& out, std::size_t) override {
        const core::Recovered empty;
        out += stream_of(empty.state, {}, wire::SnapshotEnd::kSignature);
        return false;
    }
};

}  // namespace

std::string stream_of(const znode::State& state, const session::Table& sessions, wire::SnapshotEnd end) {
    const auto& [acls, tree, quotas, tenants, credentials] = state;
    std::string bytes;
    wire::SnapshotEncoder out(bytes);
    const auto lists = acls.images();
    out.begin_sessions(sessions.size());
    for (const auto& [id, timeout] : sessions.all())
        out.add(wire::SnapshotSession{id, static_cast<std::int32_t>(timeout.count())});
    out.begin_acls(lists.size());
    for (const auto& list : lists)
        out.add(wire::SnapshotAcl{static_cast<std::int64_t>(list.id), list.encoded_list.value_or(std::string())});
    tree.for_each_in_subtree(*tree.find("/"), [&](const znode::Node& node) {
        const bool open = node.acl == AclId::kOpen;
        out.add(wire::element_of(tree.record_of(node), tree.path_of(node), node.data,
                                 open ? wire::kOpenAclInStream : static_cast<std::int64_t>(node.acl)));
    });
    end == wire::SnapshotEnd::kNodes ? out.end_nodes() : out.end();
    return bytes;
}

std::unique_ptr<storage::SnapshotSource> initial_snapshot() { return std::make_unique<InitialSnapshot>(); }

}  // namespace zabd::server
