// For each opcode and extension: a request for a path, and the grant that it needs there.
#pragma once

#include "tests/unit/core/tenants/teams.hpp"
#include "wire/children_page.hpp"
#include "wire/keeper.hpp"
#include "wire/owner_query.hpp"
#include "wire/place_request.hpp"

#include <functional>
#include <string>
#include <vector>

namespace zabd::core::test::tenants {

enum class Needs : std::uint8_t { kNothing, kRead, kWrite, kManage };

struct OpcodeRow {
    std::string name;
    Needs needs;
    std::function<Asked(const std::string& path)> request;
};

/// They name no node, or no client can send them alone.
inline const std::vector<OpCode> kOpcodesWithoutPath{
    OpCode::kNotification, OpCode::kPing,  OpCode::kAuth,          OpCode::kSasl,         OpCode::kWhoAmI,
    OpCode::kReconfig,     OpCode::kError, OpCode::kCreateSession, OpCode::kCloseSession, OpCode::kDeleteContainer};

inline std::vector<OpcodeRow> opcode_rows() {
    using enum OpCode;
    using enum Needs;
    using Path = const std::string&;
    std::vector<OpcodeRow> rows;
    const auto add = [&](Needs needs, std::function<Asked(Path)> request, std::string name = {}) {
        const auto op = request("/").op;
        rows.push_back({std::string(wire::name_of(op)) + " " + name, needs, std::move(request)});
    };
    const auto& open = znode::open_list();
    const wire::Stat any_stat{kZxidUnknown, kZxidUnknown, -1, -1, -1, -1, -1, -1, -1, -1, kZxidUnknown};

    for (const auto op : {kCreate, kCreate2, kCreateIfNotExists})
        add(kWrite, [&, op](Path path) { return asked(op, wire::CreateRequest{path, "new", open}); });
    add(
        kWrite, [](Path path) { return creation(path + "/lock-", "", CreateMode::kEphemeralSequential); },
        "in a queue");
    add(kWrite, [&](Path path) {
        return asked(kCreateContainer, wire::CreateRequest{path, "", open, CreateMode::kContainer});
    });
    add(kWrite, [&](Path path) {
        return asked(kCreateTtl, wire::CreateTtlRequest{path, "", open, CreateMode::kPersistentTtl, 900'000});
    });
    for (const auto op : {kDelete, kTryRemove})
        add(kWrite, [op](Path path) { return asked(op, wire::VersionedRequest{path}); });
    add(kWrite, [](Path path) { return asked(kRemoveRecursive, wire::RemoveRecursiveRequest{path, 3}); });
    add(kWrite, [](Path path) { return setting(path, "changed"); });
    add(kManage, [&](Path path) { return asked(kSetAcl, wire::SetAclRequest{path, open}); });
    add(kRead, [](Path path) { return asked(kCheckNotExists, wire::VersionedRequest{path}); });
    add(kRead, [=](Path path) { return asked(kCheckStat, wire::CheckStatRequest{path, -1, any_stat}); });
    add(kRead, [](Path path) { return multi_of({asked(kCheck, wire::VersionedRequest{path})}); }, "check");
    for (const auto& row : std::vector(rows))
        if (const auto op = row.request("/").op; op != kSetAcl && op != kMulti)
            add(row.needs, [row](Path path) { return multi_of({row.request(path)}); }, row.name);

    const auto add_read = [&](const std::function<Asked(Path)>& request) {
        add(kRead, request);
        add(kRead, [=](Path path) { return multi_of({request(path)}, kMultiRead); }, rows.back().name);
    };
    for (const auto op : {kExists, kGetData, kGetChildren, kGetChildren2})
        add_read([op](Path path) { return asked(op, wire::ReadRequest{path, true}); });
    add_read([](Path path) { return asked(kFilteredList, wire::FilteredListRequest{path, true}); });
    add_read(
        [](Path path) { return asked(kListWithContents, wire::ListWithContentsRequest{path, false, {}, true, true}); });
    for (const auto op : {kGetAcl, kGetAllChildrenNumber})
        add(kRead, [op](Path path) { return asked(op, wire::PathRequest{path}); });
    for (const auto mode : {wire::AddWatchMode::kPersistent, wire::AddWatchMode::kPersistentRecursive})
        add(kRead, [mode](Path path) { return asked(kAddWatch, wire::AddWatchRequest{path, mode}); });
    for (const auto op : {kCheckWatches, kRemoveWatches})
        add(kRead, [op](Path path) { return asked(op, wire::WatchesRequest{path}); });

    add(kRead, [](Path path) { return reading(std::string(wire::kOwnerPrefix) + path); }, "of the owner");
    add(
        kRead,
        [](Path path) {
            return Asked{kGetChildren2, wire::encoded(wire::ReadRequest{path}) +
                                            wire::encoded(std::string_view()).append(wire::kPageMark)};
        },
        "in pages");
    add(
        kRead,
        [](Path path) {
            return Asked{kGetChildren2, wire::encoded(wire::ReadRequest{path}) +
                                            wire::encoded(wire::PlaceRequest{"a", true}).append(wire::kPlaceMark)};
        },
        "for a place");

    // These succeed for everybody, and leave out what a tenant hides.
    add(kNothing, [](Path path) { return asked(kSync, wire::PathRequest{path}); });
    add(kNothing, [](Path path) { return asked(kGetEphemerals, wire::PathRequest{path}); });
    add(kNothing,
        [](Path path) { return asked(kSetWatches, wire::SetWatchesRequest{Zxid{1}, {path}, {path}, {path}}); });
    add(kNothing, [](Path path) {
        return asked(kSetWatches2, wire::SetWatches2Request{Zxid{1}, {path}, {}, {}, {path}, {path}});
    });
    using Action = wire::SubtreeRequest::Action;
    add(
        kNothing, [](Path path) { return subtree_request(path, {Action::kFirstPage, 1, {.acls = true}}); },
        "as a snapshot");
    add(kNothing, [](Path path) { return subtree_request(path, {Action::kFollow, 2}); }, "as a feed");
    return rows;
}

}  // namespace zabd::core::test::tenants
