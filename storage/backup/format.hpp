// The file format and file names of backups and archives. docs/internals/storage.md has the layout tables.
//
// - A base (base backup) has a checkpoint and the transactions after it, which together give the state at `to`. A log
//   (archived WAL) has the transactions from one point to the next.
// - A file is named after its last point, and a log's header has the point before. The header also names the history,
//   unless 0.2.0 wrote the file or the history had no id yet.
//
// Effects   none.
#pragma once

#include "base/ids.hpp"
#include "base/lineage.hpp"
#include "base/timeline.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::backup {

inline constexpr std::string_view kMagic = "zabdback";
inline constexpr std::uint32_t kFormatVersion = 1;
/// The same layout. Releases before 0.7.0 refuse it, because they would restore the tenants' nodes open to everybody.
inline constexpr std::uint32_t kFormatVersionWithTenants = 2;
inline constexpr std::size_t kFrameHeadBytes = 8;  // length and checksum

/// A state that a server had.
struct Point {
    Zxid zxid{};
    std::int64_t digest = 0;   // of the tree
    std::int64_t time_ms = 0;  // by the server's clock

    static void fields(auto& self, auto&& visit) { visit(self.zxid, self.digest, self.time_ms); }
    friend bool operator==(const Point&, const Point&) = default;
};

enum class Kind : std::uint8_t { kBase = 1, kLog = 2 };

struct Header {
    Kind kind = Kind::kBase;
    std::int32_t server = 0;  // myid; 0 for a standalone server
    Point from{};             // a base sets only the zxid, to that of its checkpoint
    Point to{};
    std::string members{};  // the text of /zookeeper/config
    // 0.2.0 neither writes nor reads the rest.
    Lineage lineage{};
    bool of_archive = false;  // false for a standalone backup, which no log needs to precede
    Timelines timelines{};    // since 0.4.0
    /// Its member had no quorum. So it has the whole log, whose end may never commit, and `to` has no valid digest.
    /// This follows the fields, and only if it is true.
    bool stale = false;
    bool has_tenants = false;  // as HardState::has_tenants. The format's version shows it

    static void fields(auto& self, auto&& visit) {
        visit(self.kind, self.server, self.from, self.to, self.members, self.lineage, self.of_archive, self.timelines);
    }
    /// nullopt: malformed.
    static std::optional<Header> parse(std::string_view bytes);
};

enum class Frame : char { kHeader = 'H', kState = 'S', kTransactions = 'T', kEnd = 'E' };

/// Encodes one file. Each checksum continues the one before, so frames cannot be lost or swapped unnoticed.
class FrameEncoder {
public:
    [[nodiscard]] std::string begin(const Header& header);
    [[nodiscard]] std::string frame(Frame type, std::string_view content);

private:
    std::uint32_t checksum_ = 0;
};

/// "20261123T150000.123Z-0000000200000007-1.base". Ordered by zxid: the time is only a hint.
struct Name {
    Zxid zxid{};
    std::int64_t time_ms = 0;
    std::int32_t server = 0;
    Kind kind = Kind::kBase;

    static Name of(const Point& point, std::int32_t server, Kind kind) {
        return {point.zxid, point.time_ms, server, kind};
    }
    static Name of(const Header& header) { return of(header.to, header.server, header.kind); }
    /// nullopt: some other file.
    static std::optional<Name> parse(const std::string& text);
    /// The same if a suffix such as ".gz" may follow.
    static std::optional<Name> parse_start(const std::string& text);

    /// Has only letters, digits, dots and hyphens.
    [[nodiscard]] std::string text() const;
    friend auto operator<=>(const Name&, const Name&) = default;
};

}  // namespace zabd::backup
