// The audit logs of all members, for other routes than their own.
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

/// Who made the last `count` changes at or below `path`, as far as the audit logs tell. For operators: nothing is hidden.
[[nodiscard]] boost::asio::awaitable<Authors> find_authors(Services& services, std::string path, std::size_t count);

}  // namespace zabd::admin
