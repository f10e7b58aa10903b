// The snapshot that follows a SNAP packet: sessions, ACL lists, nodes, an end mark. It has the format of ZooKeeper's
// snapshot files, without their header and trailer.
//
// Order     Parents before children. The root's path is "" in the stream, and "/" here.
// Bounds    Decoding is incremental: only an unfinished element is kept in memory, of at most `element_bytes_max`. A
//           longer element, or malformed bytes, fail the decoder. Paths and ACL ids are not checked here.
#pragma once

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/state_images.hpp"
#include "wire/acl.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace zabd::wire {

class StreamDecoder;

struct SnapshotSession {
    SessionId session = SessionId::kNone;
    std::int32_t timeout_ms = 0;
};
struct SnapshotAcl {
    std::int64_t id = 0;       // used by the nodes of the stream
    std::string encoded_list;  // jute form of an AclList
};
inline constexpr std::int64_t kOpenAclInStream = -1;

struct SnapshotNode {
    std::string path{};
    Bytes data{};
    std::int64_t acl = 0;  // or kOpenAclInStream
    Zxid czxid{};
    Zxid mzxid{};
    std::int64_t ctime_ms = 0;
    std::int64_t mtime_ms = 0;
    std::int32_t version = 0;
    std::int32_t creations = 0;  // children ever created; ZooKeeper calls this field "cversion"
    std::int32_t aversion = 0;
    std::int64_t owner = 0;  // encoded, see znode/owner.hpp
    Zxid pzxid{};
};
/// Uses only the stat of `record`, not its id, parent, name and ACL.
[[nodiscard]] SnapshotNode element_of(const NodeRecord& record, std::string path, Bytes data, std::int64_t acl);
/// Sets only the stat. The caller sets id, parent, name and ACL.
[[nodiscard]] NodeRecord stat_of(const SnapshotNode& node);

using SnapshotElement = std::variant<SnapshotSession, SnapshotAcl, SnapshotNode>;

/// Where the snapshot ends: in a stream after the signature, in a file after the last node (a checksum follows there).
enum class SnapshotEnd : std::uint8_t { kSignature, kNodes };

class SnapshotDecoder {
public:
    explicit SnapshotDecoder(std::size_t element_bytes_max, SnapshotEnd end = SnapshotEnd::kSignature)
        : element_bytes_max_(element_bytes_max),
          after_nodes_(end == SnapshotEnd::kNodes ? Phase::kFinished : Phase::kSignature) {}

    /// Appends the complete elements to `out`. Returns how many of `bytes` belong to the snapshot: fewer than all only
    /// if the snapshot has ended. After a failure the result has no meaning.
    std::size_t feed(std::string_view bytes, std::vector<SnapshotElement>& out);
    [[nodiscard]] bool finished() const { return phase_ == Phase::kFinished; }
    [[nodiscard]] bool failed() const { return phase_ == Phase::kFailed; }
    /// Offset of the next element in the stream, or of the one that failed.
    [[nodiscard]] std::uint64_t position() const { return position_; }

private:
    enum class Phase : std::uint8_t {
        kSessionCount,
        kSessions,
        kAclCount,
        kAcls,
        kNodes,
        kSignature,
        kFinished,
        kFailed,
    };
    std::size_t read_elements(std::string_view bytes, std::vector<SnapshotElement>& out);
    void read_element(StreamDecoder& in, std::vector<SnapshotElement>& out);
    void read_count(StreamDecoder& in, Phase elements, Phase next);
    void read_session(StreamDecoder& in, std::vector<SnapshotElement>& out);
    void read_acl(StreamDecoder& in, std::vector<SnapshotElement>& out);
    void read_node(StreamDecoder& in, std::vector<SnapshotElement>& out);
    void read_signature(StreamDecoder& in);
    void count_down(Phase next);

    std::size_t element_bytes_max_;
    Phase after_nodes_;
    Phase phase_ = Phase::kSessionCount;
    std::uint64_t position_ = 0;
    std::size_t left_ = 0;  // sessions or ACL lists still to come
    std::string kept_;      // bytes of an unfinished element
};

/// Writes a snapshot. Call the functions in this order.
class SnapshotEncoder {
public:
    explicit SnapshotEncoder(std::string& out) : out_(out) {}
    void begin_sessions(std::size_t count);
    void add(const SnapshotSession& session);
    void begin_acls(std::size_t count);
    void add(const SnapshotAcl& acl);
    void add(const SnapshotNode& node);
    void end_nodes();
    void end();  // end_nodes() and the signature

private:
    std::string& out_;
};

}  // namespace zabd::wire
