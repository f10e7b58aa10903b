// An owner that writes below /app, and a stranger without an identity. Either may read and follow.
#pragma once

#include "tests/catch.hpp"
#include "tests/unit/core/server.hpp"
#include "wire/feed.hpp"

#include <string>
#include <vector>

namespace zabd::core::test::feeds {

using wire::BatchStatus;
using wire::ErrorCode;
using wire::OpCode;
using Action = wire::SubtreeRequest::Action;
using Lines = std::vector<std::string>;

inline const wire::AclList kOpen{{wire::kAllPermissions, {"world", "anyone"}}};
inline const wire::AclList kClosed{{wire::kAllPermissions, {"auth", ""}}};

/// What has arrived: "+/a=1" is a create, "/a=2" a new value or a node of a snapshot, "-/a" a delete, "+/a hidden" and
/// "/a hidden" an unreadable node, and "?/a" means read again.
struct Heard {
    Lines lines{};
    wire::BatchHead last{};
    std::size_t batches = 0;
};

inline void add_changes(std::string_view entries, Lines& lines) {
    REQUIRE(wire::for_each_entry<wire::FeedChange>(entries, [&](const wire::FeedChange& change) {
        const auto path = std::string(change.path);
        const auto value = path + "=" + std::string(change.data.value_or("null"));
        const Lines by_type{"+" + value, value, "-" + path, "+" + path + " hidden", "?" + path};
        lines.push_back(by_type.at(std::to_underlying(change.type)));
    }));
}

struct Scene {
    explicit Scene(Server& at) : server(at) { log_in(owner); }

    void log_in(const Server::Session& session) {
        server.ask(session, -4, OpCode::kAuth, wire::AuthRequest{0, "digest", "owner:secret"});
        REQUIRE(server.next(session).header.error == ErrorCode::kOk);
    }
    void write(OpCode op, const auto& request) {
        server.ask(owner, 1, op, request);
        REQUIRE(server.next(owner).header.error == ErrorCode::kOk);
    }
    void create(std::string_view path, std::string_view data = "", const wire::AclList& acl = kOpen,
                wire::CreateMode mode = {}) {
        write(OpCode::kCreate, wire::CreateRequest{path, data, acl, mode});
    }
    void set(std::string_view path, std::string_view data) {
        write(OpCode::kSetData, wire::SetDataRequest{path, data});
    }
    void set_acl(std::string_view path, const wire::AclList& acl) {
        write(OpCode::kSetAcl, wire::SetAclRequest{path, acl});
    }
    void remove(std::string_view path) { write(OpCode::kDelete, wire::VersionedRequest{path, -1}); }
    [[nodiscard]] wire::Position now() const { return {.zxid = server.core().inspect().zxid_applied()}; }

    Received ask(const Server::Session& session, std::string_view root, const wire::SubtreeRequest& request) {
        server.send(session.connection, wire::encoded(wire::RequestHeader{1, OpCode::kExists}) +
                                            wire::encoded(wire::ReadRequest{root, false}) +
                                            wire::encoded(request).append(wire::kSubtreeMark));
        return server.next(session);
    }
    void follow(const Server::Session& session, wire::Position after, wire::Scope scope = {},
                std::string_view root = "/app") {
        REQUIRE(ask(session, root, {Action::kFollow, 7, scope, after}).header.error == ErrorCode::kOk);
    }
    Heard hear(const Server::Session& session) {
        server.core().check_invariants();
        Heard heard;
        for (; server.pending(session) != 0; ++heard.batches) {
            const auto frame = server.next(session);
            REQUIRE(frame.header.xid == wire::kXidFeed);
            wire::Decoder in(frame.body);
            wire::decode(in, heard.last);
            add_changes(in.rest(), heard.lines);
        }
        return heard;
    }
    /// By a new feed of a new client.
    Heard hear_after(wire::Position after, bool as_owner = false) {
        const auto session = server.connect();
        if (as_owner) log_in(session);
        follow(session, after);
        return hear(session);
    }
    [[nodiscard]] std::size_t watches() const { return server.core().inspect().watch_counts().watches; }

    Server& server;
    Server::Session owner = server.connect(40'000);
    Server::Session stranger = server.connect(40'000);
};

}  // namespace zabd::core::test::feeds
