// Finds the authors of changes in the audit logs of all members.
#pragma once

#include "admin/member_queries.hpp"
#include "admin/services.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstddef>
#include <map>
#include <string>

namespace zabd::admin {

struct Authors {
    struct Author {
        ServerId server{};
        std::string user;
    };
    std::map<std::string, Author> by_zxid;  // "0x100000002"
    MissingMembers missing;
};

/// The users who made the last `count` changes at or below `path`. Redacts nothing, so it is for operators only.
[[nodiscard]] boost::asio::awaitable<Authors> find_authors(Services& services, std::string path, std::size_t count);

}  // namespace zabd::admin
