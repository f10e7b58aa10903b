#include "core/first_tenants.hpp"

#include "wire/requests.hpp"
#include "znode/open_acl.hpp"
#include "znode/path.hpp"
#include "znode/tenant.hpp"

#include <string>
#include <vector>

namespace zabd::core {
namespace {

std::string creation_of_records(const std::vector<std::string>& names) {
    std::string multi;
    const auto create = [&](std::string_view path, std::string_view data) {
        multi += wire::encoded(wire::MultiHeader{wire::OpCode::kCreate});
        multi += wire::encoded(wire::CreateRequest{path, data, znode::open_list(), wire::CreateMode::kPersistent});
    };
    create(znode::kTenantsPath, "");
    for (const auto& name : names) create(znode::record_path(name), znode::text_of(znode::default_tenant(name)));
    return multi + wire::encoded(wire::kMultiEnd);
}

}  // namespace

void FirstTenants::begin_serving(Outputs& out) {
    due_ = role_.leads() && core_.pipeline.awaits_first_tenants();
    propose_if_due(out);
}

void FirstTenants::propose(Outputs& out) {
    const wire::Id super{"super", ""};
    const auto submit = [&](wire::OpCode op, const std::string& body) {
        if (!role_.accepts_writes() || !role_.leads()) return false;
        core_.pipeline.submit({.identities = {&super, 1}, .time = core_.now.wall}, Proposer::Write{op, body}, out);
        return true;
    };
    const wire::AclList read_only{{wire::kRead, {"world", "anyone"}}};
    for (const auto path : {znode::kQuotaPath, znode::kSystemPath, znode::kRootPath})
        if (!submit(wire::OpCode::kSetAcl, wire::encoded(wire::SetAclRequest{path, read_only, -1}))) return;
    due_ = !submit(wire::OpCode::kMulti, creation_of_records(core_.options.first_tenants));
}

}  // namespace zabd::core
