#include "tests/sim/tenants/judge.hpp"

#include "znode/path.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

namespace zabd::sim::tenants {
namespace {

using wire::OpCode;

std::string top_of(std::string_view path) { return std::string(path.substr(0, path.find('/', 1))); }
bool is_record(std::string_view path) { return path.starts_with(std::string(znode::kTenantsPath) + "/"); }

std::size_t quota_in(const std::string& record, const std::string& key) {
    const auto at = record.find(key + "=");
    return at == record.npos ? SIZE_MAX : std::stoul(record.substr(at + key.size() + 1));
}

/// Calls `visit` with the header, and the type and the body of each operation.
void for_each_operation(const Bytes& txn, const auto& visit) {
    wire::Decoder in(txn.view());
    wire::TxnHeader header;
    wire::decode(in, header);
    if (header.type != OpCode::kMulti) return visit(header, header.type, in.rest());
    const auto operations = wire::decoded<wire::MultiTxn>(in.rest()).value().operations;
    if (std::ranges::count(operations, OpCode::kError, &wire::SubTxn::type) != 0) return;
    for (const auto& operation : operations) visit(header, operation.type, operation.body);
}

std::vector<Zxid> committed_up_to(Zxid last, const Timelines& timelines) {
    std::vector<Zxid> zxids;
    for (auto zxid = last; zxid != Zxid{};) {
        zxids.push_back(zxid);
        const auto begun = std::ranges::find(timelines, zxid, &Timeline::first);
        ZABD_ASSERT(begun != timelines.end() || zxid.counter() > 1);
        zxid = begun == timelines.end() ? Zxid{zxid.value - 1} : begun->after;
    }
    std::ranges::reverse(zxids);
    return zxids;
}

}  // namespace

void Judge::on_append(const Server& server, Zxid zxid, const Bytes& txn) {
    txns_.emplace(zxid, txn);
    for_each_operation(txn, [&](const wire::TxnHeader&, OpCode type, std::string_view body) {
        if (type == OpCode::kCreate && is_record(wire::decoded<wire::CreateTxn>(body).value().path) &&
            server.options().zab.enforces_tenants && !server.hard_state().has_tenants)
            violated("I-MARK", fmt::format("server {} logs {:#x} without the mark", number(server.id()), zxid.value));
    });
}

Judge::Counts Judge::conclude(Zxid last, const Timelines& timelines) {
    Counts counts;
    for (const auto zxid : committed_up_to(last, timelines)) {
        for_each_operation(txns_.at(zxid), [this](const auto&... operation) { apply(operation...); });
        const auto has = [this](std::string_view name) { return record_for("/" + std::string(name)) != nullptr; };
        founded_ = founded_ || (root_closed_ && std::ranges::all_of(kTenants, has));
        if (served_by_old_.contains(zxid) && std::ranges::any_of(kTenants, has))
            violated("I-OLD", fmt::format("an old member has served {:#x}, which has a tenant", zxid.value));
        check_answers(zxid, counts);
    }
    return counts;
}

void Judge::apply(const wire::TxnHeader& header, OpCode type, std::string_view body) {
    if (type == OpCode::kSetAcl) {
        root_closed_ = root_closed_ || wire::decoded<wire::SetAclTxn>(body).value().path == "/";
        return;
    }
    if (type != OpCode::kCreate && type != OpCode::kSetData && type != OpCode::kDelete) return;
    wire::Decoder in(body);
    const std::string path(in.get_counted().value());
    const std::string data(type == OpCode::kDelete ? "" : in.get_counted().value_or(""));
    const bool adds_bytes = data.size() > std::exchange(nodes_[path], data).size();
    if (type == OpCode::kDelete) nodes_.erase(path);
    if (header.session != SessionId::kNone) check_write(header, path, type == OpCode::kCreate, adds_bytes);
}

void Judge::check_write(const wire::TxnHeader& header, const std::string& path, bool adds_node, bool adds_bytes) const {
    const auto& user = *users_.at(header.session);
    const auto what = fmt::format("{} has written {} at {:#x}", user.name, path, header.zxid.value);
    if (founds_ && !founded_) violated("I-CLOSED", what);
    if (&user == kOperator) return;
    if (is_record(path) || !admits(user, path, true)) violated("I-TENANT", what);
    const auto* record = record_for(path);
    if (record == nullptr) return;
    std::size_t nodes = 0, bytes = 0;
    for (const auto& [other, data] : nodes_) {
        if (top_of(other) != top_of(path)) continue;
        ++nodes;
        bytes += data.size();
    }
    if ((adds_node && nodes > quota_in(*record, "quota-nodes")) ||
        (adds_bytes && bytes > quota_in(*record, "quota-bytes")))
        violated("I-QUOTA", fmt::format("{}: there are {} nodes with {} bytes", what, nodes, bytes));
}

void Judge::check_answers(Zxid zxid, Counts& counts) const {
    for (auto [next, end] = answers_.equal_range(zxid); next != end; ++next) {
        const auto& [user, path, writes, refused] = next->second;
        if (refused == admits(*user, path, writes))
            violated("I-TENANT", fmt::format("{} was {} to {} {} at {:#x}", user->name, refused ? "refused" : "allowed",
                                             writes ? "write" : "read", path, zxid.value));
        if (record_for(path) != nullptr) ++(refused ? counts.refused : counts.admitted);
    }
}

const std::string* Judge::record_for(std::string_view path) const {
    const auto record = nodes_.find(std::string(znode::kTenantsPath) + top_of(path));
    return record == nodes_.end() ? nullptr : &record->second;
}

bool Judge::admits(const User& user, std::string_view path, bool writes) const {
    const auto* record = record_for(path);
    if (record == nullptr || &user == kOperator) return true;
    const auto grants = [&](std::string_view level) {
        return record->contains(fmt::format("{}=digest:{}\n", level, user.digest));
    };
    return grants("manage") || grants("write") || (!writes && grants("read"));
}

}  // namespace zabd::sim::tenants
