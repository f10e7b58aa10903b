// Looks up the connection of a session across the ensemble. Only the member that holds the connection knows it.
#pragma once

#include "admin/auth/path_visibility.hpp"
#include "admin/member_queries.hpp"
#include "core/inspect/inspect.hpp"

#include <boost/asio/awaitable.hpp>
#include <nlohmann/json_fwd.hpp>

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace zabd::admin {

inline constexpr std::size_t kSessionPathsMax = 1000;  // ephemerals and watches listed for a session

struct WatchInfo {
    std::string path;
    std::vector<std::string> kinds{};

    static void fields(auto& self, auto&& visit) { visit(self.path, self.kinds); }
};
/// "data", "child", "persistent" or "recursive".
[[nodiscard]] std::vector<std::string> kinds_of(const core::WatchView& watch);

struct ClientInfo {
    ServerId server{};  // not sent: the requesting member sets it
    SessionId session = SessionId::kNone;
    std::string address{};  // with the port
    std::vector<std::string> identities{};
    WallTime established{};
    Zxid zxid_last{};
    std::int64_t silent_ms = -1;  // since its last reply; -1: there was none
    std::int64_t received = 0;
    std::int64_t sent = 0;
    std::int64_t outstanding = 0;
    std::int64_t watches = 0;
    std::vector<WatchInfo> watch_list{};

    static void fields(auto& self, auto&& visit) {
        visit(self.session, self.address, self.identities, self.established, self.zxid_last, self.silent_ms,
              self.received, self.sent, self.outstanding, self.watches, self.watch_list);
    }
};

struct ClientsRequest {
    static constexpr Topic kTopic = Topic::kClients;
    using Answer = std::vector<ClientInfo>;

    std::vector<SessionId> sessions;
    bool with_watches = false;
    PathVisibility visibility{};

    static void fields(auto& self, auto&& visit) { visit(self.sessions, self.with_watches, self.visibility); }
};

struct FoundClients {
    std::map<SessionId, ClientInfo> clients;
    MissingMembers missing;

    /// nullptr: it is connected to none of the members that have answered.
    [[nodiscard]] const ClientInfo* find(SessionId session) const {
        const auto found = clients.find(session);
        return found == clients.end() ? nullptr : &found->second;
    }
};
/// If two members report the same session, one has not yet noticed the disconnect, and the newer connection wins.
[[nodiscard]] boost::asio::awaitable<FoundClients> find_clients(MemberQueries& members, std::vector<ServerId> servers,
                                                                ClientsRequest request);
/// Sets "server", "address" and "identities". nullptr: they are not known.
void put_client(nlohmann::json& object, const ClientInfo* client);

void serve_clients(MemberQueries& members, server::Queries& queries);

}  // namespace zabd::admin
