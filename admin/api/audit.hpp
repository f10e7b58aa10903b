// Finds the authors of changes in the audit logs of all members.
#pragma once

#include "admin/member_queries.hpp"
#include "admin/services.hpp"

#include <boost/asio/awaitable.hpp>

#include <map>
#include <set>
#include <string>

namespace zabd::admin {

struct Authors {
    struct Author {
        ServerId server{};
        std::string user;
    };
    std::map<Zxid, Author> by_zxid;
    MissingMembers missing;
};

/// The users who made these changes at or below `path`. Redacts nothing, so it is only for those who may read the past there.
[[nodiscard]] boost::asio::awaitable<Authors> find_authors(Services& services, std::string path, std::set<Zxid> zxids);

}  // namespace zabd::admin
