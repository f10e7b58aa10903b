// Several writes in one transaction: all are applied, with one zxid, or none is.
//
//     Multi multi;
//     multi.check("/config", 7).set("/config", "new").create("/log/changed");
//     auto results = co_await client.multi(multi);
//
// Bounds    all operations together are one request, of at most Options::request_bytes_max.
//
// Paths are below the client's chroot, as in all operations.
#pragma once

#include "client/types.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

namespace zabd::client {

class Multi {
public:
    Multi& create(std::string_view path, std::string_view data = {}, const CreateOptions& options = {});
    Multi& set(std::string_view path, std::string_view data, std::int32_t version = kAnyVersion);
    /// As set(), with null data.
    Multi& set_null(std::string_view path, std::int32_t version = kAnyVersion);
    Multi& remove(std::string_view path, std::int32_t version = kAnyVersion);
    /// Changes nothing, but makes the whole multi fail with kNoNode if there is no such node, or with kBadVersion if
    /// its version differs.
    Multi& check(std::string_view path, std::int32_t version = kAnyVersion);
    /// Adds the condition of VersionOptions::czxid to the last operation, which must be a set, remove or check.
    /// With `aversion`, the node's ACL must also have that version.
    Multi& if_czxid(std::optional<Zxid> czxid, std::optional<std::int32_t> aversion = {});

    /// Adds all operations of `other` at the end.
    Multi& append(const Multi& other);

    [[nodiscard]] std::size_t size() const { return operations_.size(); }
    [[nodiscard]] bool empty() const { return operations_.empty(); }

private:
    friend class RequestMaker;
    struct Operation {
        wire::OpCode op{};
        std::string path;
        std::string data;
        std::optional<AclList> acl;  // nullopt: the client's default
        CreateMode mode{};
        std::int64_t ttl_ms = 0;
        std::int32_t version = kAnyVersion;
        bool null_data = false;
        std::optional<Zxid> czxid{};
        std::optional<std::int32_t> aversion{};
    };
    std::vector<Operation> operations_;
};

/// The result of one operation. If the multi failed, the cause is the first error that is not kRuntimeInconsistency.
struct MultiResult {
    std::error_code error;
    std::string path;  // of create only
    Stat stat;         // of create and set only
};

/// Several reads in one request, all of the same state of the tree. If one read fails (kNoNode, kNoAuth), the others
/// still succeed.
class MultiRead {
public:
    MultiRead& get(std::string_view path);
    MultiRead& children(std::string_view path);

    [[nodiscard]] std::size_t size() const { return operations_.size(); }

private:
    friend class RequestMaker;
    struct Operation {
        wire::OpCode op{};
        std::string path;
    };
    std::vector<Operation> operations_;
};

struct MultiReadResult {
    std::error_code error;
    std::string data;                // of get only
    Stat stat;                       // of get only
    std::vector<std::string> names;  // of children only
};

}  // namespace zabd::client
