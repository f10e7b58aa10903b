// The keys and values of the checkpoint's records. docs/internals/storage.md has the tables of offsets.
//
// Effects   none. Numbers are big-endian.
// Format    A value is the CRC-32C of database name, key and content, then the content. So a record in the wrong place
//           fails its checksum, as a corrupt one does. LMDB has no checksums of its own.
#pragma once

#include "base/ids.hpp"
#include "base/state_images.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::storage {

inline constexpr std::uint32_t kCheckpointVersion = 1;

enum class Database : std::uint8_t { kMeta, kNodes, kData, kSessions, kAcls };
inline constexpr std::array<const char*, 5> kDatabaseNames{"meta", "nodes", "data", "sessions", "acls"};
[[nodiscard]] constexpr const char* name_of(Database database) {
    return kDatabaseNames[static_cast<std::size_t>(database)];
}

/// The only record of Database::kMeta, under kMetaKey: the zxid up to which the other databases are complete, and how
/// much they hold.
inline constexpr std::string_view kMetaKey = "state";
struct CheckpointMeta {
    std::uint32_t version = kCheckpointVersion;
    std::uint64_t identity = 0;  // of the data directory
    Zxid zxid;
    std::uint64_t digest = 0;
    NodeId next_node{};
    SessionId highest_session = SessionId::kNone;
    std::uint64_t node_count = 0;
    std::uint64_t data_count = 0;
    std::uint64_t session_count = 0;
    std::uint64_t acl_count = 0;
    std::uint64_t content_sum = 0;  // sum of weight_of() over all records of the other databases
    std::uint64_t dense_bytes = 0;  // sum of dense_bytes_of() over them; not stored, but counted when they are loaded

    static void fields(auto& self, auto&& visit) {
        visit(self.version, self.identity, self.zxid, self.digest, self.next_node, self.highest_session,
              self.node_count, self.data_count, self.session_count, self.acl_count, self.content_sum);
    }
    friend bool operator==(const CheckpointMeta&, const CheckpointMeta&) = default;
};

/// Keys sort like their ids, read as unsigned numbers.
[[nodiscard]] std::string encode_key(std::uint64_t id);
[[nodiscard]] std::optional<std::uint64_t> decode_key(std::string_view key);

/// Writes the checksum and `content` to `value`, whose memory is reused.
void seal(Database database, std::string_view key, std::string_view content, std::string& value);
/// Returns the content. nullopt: the checksum is wrong.
[[nodiscard]] std::optional<std::string_view> unsealed(Database database, std::string_view key, std::string_view value);

/// The number that a record adds to the sum over all records. The sum detects a page that the disk did not write.
[[nodiscard]] std::uint64_t weight_of(Database database, std::uint64_t id, std::string_view value);

/// The share of the file that a record takes if its pages are full. An estimate, for pages of 4096 bytes.
[[nodiscard]] std::uint64_t dense_bytes_of(std::size_t value_bytes);

/// Each replaces the content of `out`, whose memory is reused.
void encode_meta(const CheckpointMeta& meta, std::string& out);
void encode_node(const NodeRecord& node, std::string& out);  // the id is in the key
void encode_timeout(std::int32_t timeout_ms, std::string& out);

[[nodiscard]] std::optional<CheckpointMeta> decode_meta(std::string_view content);
[[nodiscard]] std::optional<NodeRecord> decode_node(NodeId id, std::string_view content);
[[nodiscard]] std::optional<std::int32_t> decode_timeout(std::string_view content);

}  // namespace zabd::storage
