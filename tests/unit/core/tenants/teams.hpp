// A server on which the tenant shop has /teams/shop, whose nodes are all open, and one client for each standing.
#pragma once

#include "tests/catch.hpp"
#include "tests/unit/core/server.hpp"
#include "wire/feed.hpp"
#include "znode/open_acl.hpp"
#include "znode/tenant.hpp"

#include <string>
#include <utility>
#include <vector>

namespace zabd::core::test::tenants {

using wire::CreateMode;
using wire::ErrorCode;
using wire::OpCode;

inline Options with_super_user(Options options = default_options()) {
    options.authentication.super_digest = znode::digest_identity("super:secret");
    return options;
}

inline constexpr std::string_view kShop =
    "subtree=/teams/shop\nmanage=x509:CN=owner\nwrite=x509:CN=writer\nread=x509:CN=reader\n";

/// A request as it follows its xid.
struct Asked {
    OpCode op;
    std::string body;
};
inline Asked asked(OpCode op, const auto& record) { return {op, wire::encoded(record)}; }
inline Asked creation(std::string_view path, std::string_view data = "", CreateMode mode = {},
                      const wire::AclList& acl = znode::open_list()) {
    return asked(OpCode::kCreate, wire::CreateRequest{path, data, acl, mode});
}
inline Asked setting(std::string_view path, std::string_view data) {
    return asked(OpCode::kSetData, wire::SetDataRequest{path, data});
}
inline Asked deletion(std::string_view path) { return asked(OpCode::kDelete, wire::VersionedRequest{path}); }
inline Asked reading(std::string_view path, bool watch = false) {
    return asked(OpCode::kGetData, wire::ReadRequest{path, watch});
}
inline Asked multi_of(const std::vector<Asked>& operations, OpCode op = OpCode::kMulti) {
    std::string body;
    for (const auto& each : operations) body += wire::encoded(wire::MultiHeader{each.op}) + each.body;
    return {op, body + wire::encoded(wire::kMultiEnd)};
}
inline Asked subtree_request(std::string_view root, const wire::SubtreeRequest& request) {
    return {OpCode::kExists,
            wire::encoded(wire::ReadRequest{root}) + wire::encoded(request).append(wire::kSubtreeMark)};
}

struct Teams {
    explicit Teams(Options options = default_options(), std::string_view shop = kShop)
        : server(with_super_user(std::move(options))) {
        server.ask(super, -4, OpCode::kAuth, wire::AuthRequest{0, "digest", "super:secret"});
        REQUIRE(server.next(super).header.error == ErrorCode::kOk);
        if (shop.empty()) return;
        must(super, creation(znode::kTenantsPath));
        must(super, creation(znode::record_path("shop"), shop));
        must(super, creation(znode::record_path("mail"), "subtree=/mail\nmanage=x509:CN=neighbour"));
    }

    Server::Session client(const std::string& name) {
        const auto session = server.connect(40'000);
        server.step(ClientCertificate{session.connection, "CN=" + name});
        return session;
    }
    void send(const Server::Session& session, const Asked& request) {
        server.send(session.connection, wire::encoded(wire::RequestHeader{1, request.op}) + request.body);
    }
    Received reply(const Server::Session& session, const Asked& request) {
        send(session, request);
        return server.next_reply(session);
    }
    /// Of a multi or a multiRead: its first error.
    ErrorCode error(const Server::Session& session, const Asked& request) {
        const auto received = reply(session, request);
        if (received.header.error != ErrorCode::kOk ||
            (request.op != OpCode::kMulti && request.op != OpCode::kMultiRead))
            return received.header.error;
        wire::Decoder in(received.body);
        for (wire::MultiHeader header;; (void)in.get_int()) {
            wire::decode(in, header);
            if (header.op != OpCode::kError || header.done) return ErrorCode::kOk;
            if (header.error != ErrorCode::kOk) return header.error;
        }
    }
    void must(const Server::Session& session, const Asked& request) {
        REQUIRE(error(session, request) == ErrorCode::kOk);
    }
    void create_top() {
        must(super, creation("/teams"));
        must(owner, creation("/teams/shop"));
    }
    void change_shop(std::string_view record) { must(super, setting(znode::record_path("shop"), record)); }
    /// Its nodes stay, and are open.
    void remove_shop() {
        const auto path = znode::record_path("shop");
        must(super, multi_of({setting(path, kShop), deletion(path)}));
    }
    /// The paths of the watch events that have arrived.
    std::vector<std::string> events(const Server::Session& session) {
        std::vector<std::string> paths;
        while (server.pending(session) != 0) {
            const auto event = server.next(session);
            paths.emplace_back(event.as<wire::WatcherEvent>().path);
        }
        return paths;
    }
    [[nodiscard]] Zxid now() const { return server.core().inspect().zxid_applied(); }

    Server server;
    Server::Session super = server.connect(40'000);
    Server::Session owner = client("owner");
    Server::Session writer = client("writer");
    Server::Session reader = client("reader");
    Server::Session neighbour = client("neighbour");
    Server::Session anonymous = server.connect(40'000);
};

}  // namespace zabd::core::test::tenants
