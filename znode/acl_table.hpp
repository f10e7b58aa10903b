// Interned ACL lists: equal lists are stored once, and each node holds the id of its list.
//
// - Lists are reference-counted. A list without users stays until release_unused(), so the id of a node that a
//   transaction deletes is valid until the next transaction.
// - Ids are local to this server, and never sent to other servers. They are given in order of first use, so the same
//   history from the same start gives the same ids.
//
// Errors    none. An unknown id is a broken invariant.
#pragma once

#include "base/assert.hpp"
#include "base/state_images.hpp"
#include "wire/acl.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace zabd::znode {

using SharedAcl = std::shared_ptr<const wire::AclList>;

class AclTable {
public:
    /// The id of this list, new if there is no equal one. Counts one more user. world:anyone with all permissions is
    /// always kOpen.
    AclId intern(const wire::AclList& list);
    /// Counts one more user of an existing list.
    void add_user(AclId id);
    void release(AclId id);
    [[nodiscard]] bool contains(AclId id) const;
    [[nodiscard]] const wire::AclList& list(AclId id) const;
    /// For a caller that needs the list after its last node has gone. `id` must not be kOpen.
    [[nodiscard]] SharedAcl share(AclId id) const {
        ZABD_ASSERT(id != AclId::kOpen);
        return entries_.at(id).list;
    }
    [[nodiscard]] std::size_t encoded_bytes(AclId id) const;

    /// Removes the lists without users, and appends an image for each.
    void release_unused(std::vector<AclImage>& images);
    /// Appends an image for each list added since the last call.
    void append_new(std::vector<AclImage>& images);
    /// All lists except kOpen, in order of ids.
    [[nodiscard]] std::vector<AclImage> images() const;

    /// Recovery: adds a stored list with its id, without users yet. False if the id or an equal list exists already, or
    /// the bytes are not an ACL list.
    [[nodiscard]] bool restore(AclId id, std::string_view encoded_list);

    /// The number of lists, without kOpen.
    [[nodiscard]] std::size_t size() const { return entries_.size(); }
    /// What the lists take in memory, roughly.
    [[nodiscard]] std::uint64_t memory_bytes() const { return memory_bytes_; }
    [[nodiscard]] static std::uint64_t memory_bytes_of(const wire::AclList& list);

private:
    struct Entry {
        SharedAcl list;
        std::size_t encoded_bytes = 0;
        std::uint64_t users = 0;
    };
    [[nodiscard]] Entry& entry(AclId id);

    std::unordered_map<std::string, AclId> id_of_encoded_;
    std::unordered_map<AclId, Entry> entries_;
    std::vector<AclId> new_;
    std::vector<AclId> unused_;  // had no user at some time since release_unused(); may have one again
    std::string scratch_;        // for the encoded list during a lookup, to save an allocation
    std::uint32_t last_id_ = 0;
    std::uint64_t memory_bytes_ = 0;
};

}  // namespace zabd::znode
