// Searches the audit log backwards through its files, a limited number of bytes at a time.
//
// Cursor    "<inode>:<offset>": all lines that begin at this offset or later were searched. A rotated file keeps its
//           inode. If the file no longer exists, older records do not exist either.
#include "admin/audit/audit_log.hpp"
#include "base/number.hpp"
#include "znode/path.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace zabd::admin {
namespace {

using nlohmann::json;

constexpr std::size_t kWindowBytes = 256 << 10;

/// An open log file.
class File {
public:
    explicit File(const std::filesystem::path& path) : descriptor_(::open(path.c_str(), O_RDONLY | O_CLOEXEC)) {
        struct stat status{};
        if (descriptor_ < 0 || ::fstat(descriptor_, &status) != 0) return;
        inode_ = status.st_ino;
        size_ = static_cast<std::uint64_t>(status.st_size);
    }
    File(File&& other) noexcept
        : descriptor_(std::exchange(other.descriptor_, -1)), inode_(other.inode_), size_(other.size_) {}
    File& operator=(File&&) = delete;
    ~File() {
        if (descriptor_ >= 0) ::close(descriptor_);
    }

    [[nodiscard]] std::uint64_t inode() const { return inode_; }  // 0: the file could not be opened
    [[nodiscard]] std::uint64_t size() const { return size_; }
    [[nodiscard]] std::string read(std::uint64_t begin, std::uint64_t end) const {
        std::string bytes(end - begin, '\0');
        std::size_t done = 0;
        while (done < bytes.size()) {
            const auto got =
                ::pread(descriptor_, bytes.data() + done, bytes.size() - done, static_cast<off_t>(begin + done));
            if (got <= 0) break;
            done += static_cast<std::size_t>(got);
        }
        bytes.resize(done);
        return bytes;
    }

private:
    int descriptor_ = -1;
    std::uint64_t inode_ = 0;
    std::uint64_t size_ = 0;
};

/// File names after rotation: audit.log, audit.1.log and so on.
std::filesystem::path rotated_name(const std::filesystem::path& file, std::size_t index) {
    if (index == 0) return file;
    return file.parent_path() / fmt::format("{}.{}{}", file.stem().string(), index, file.extension().string());
}

/// The log files, newest first. A file that is rotated meanwhile may be found twice, so inodes are compared.
std::vector<File> open_files(const server::AuditConfig& config) {
    std::vector<File> files;
    for (std::size_t index = 0; index <= config.files_max; ++index) {
        File file(rotated_name(config.file, index));
        if (file.inode() == 0) continue;
        if (std::ranges::find(files, file.inode(), &File::inode) == files.end()) files.push_back(std::move(file));
    }
    return files;
}

struct FilePosition {
    std::uint64_t inode = 0;
    std::uint64_t offset = 0;
};

std::optional<FilePosition> parse_position(std::string_view text) {
    const auto inode = take_number_before<decltype(FilePosition::inode)>(':', text);
    const auto offset = parse_number<decltype(FilePosition::offset)>(text);
    if (!inode || !offset) return std::nullopt;
    return FilePosition{.inode = *inode, .offset = *offset};
}

bool is_user(std::string_view users, std::string_view wanted) {
    if (users == wanted) return true;
    while (!users.empty()) {
        const auto one = users.substr(0, users.find(','));
        if (one == wanted || one.substr(std::min(one.find(':'), one.size() - 1) + 1) == wanted) return true;
        users.remove_prefix(std::min(one.size() + 1, users.size()));
    }
    return false;
}

class Search {
public:
    Search(const server::AuditConfig& config, const AuditQuery& query) : query_(query), files_(open_files(config)) {
        if (query.since_ms > 0) since_ = audit_time(WallTime{query.since_ms});
    }

    AuditResults run() {
        std::size_t first = 0;
        std::uint64_t end = std::numeric_limits<std::uint64_t>::max();
        if (!query_.cursor.empty()) {
            const auto position = parse_position(query_.cursor);
            if (!position) return {.cursor_bad = true};
            const auto file = std::ranges::find(files_, position->inode, &File::inode);
            if (file == files_.end()) return {};
            first = static_cast<std::size_t>(file - files_.begin());
            end = position->offset;
        }
        for (auto index = first; index < files_.size(); ++index) {
            const auto& file = files_[index];
            auto at = index == first ? std::min(end, file.size()) : file.size();
            while (at > 0) {
                if (bytes_ >= query_.bytes_max) return stopped(file, at);
                const auto next = search_window(file, at);
                if (std::ssize(found_.records) >= query_.limit) return stopped(file, next);
                at = next;
            }
        }
        return std::move(found_);
    }

private:
    static std::string position_in(const File& file, std::uint64_t at) {
        return fmt::format("{}:{}", file.inode(), at);
    }

    AuditResults stopped(const File& file, std::uint64_t at) {
        found_.next = position_in(file, at);
        return std::move(found_);
    }

    /// Searches the lines that end before `end`, newest first. Returns where the oldest searched line begins.
    std::uint64_t search_window(const File& file, std::uint64_t end) {
        const auto begin = end > kWindowBytes ? end - kWindowBytes : 0;
        const auto window = file.read(begin, end);
        bytes_ += std::int64_t{kWindowBytes};
        std::string_view rest = window;
        while (!rest.empty() && std::ssize(found_.records) < query_.limit) {
            const auto line_end = rest.ends_with('\n') ? rest.size() - 1 : rest.size();
            const auto before = line_end == 0 ? std::string_view::npos : rest.rfind('\n', line_end - 1);
            if (before == std::string_view::npos && begin != 0) break;  // the line begins before this window
            const auto line_begin = before == std::string_view::npos ? 0 : before + 1;
            if (line_end != rest.size())
                add_if_wanted(rest.substr(line_begin, line_end - line_begin), file, begin + rest.size());
            rest = rest.substr(0, line_begin);
        }
        // A line longer than the window is not an audit record, and its parts are not valid JSON.
        return rest.size() == window.size() ? begin : begin + rest.size();
    }

    void add_if_wanted(std::string_view line, const File& file, std::uint64_t end) {
        const auto record = json::parse(line, nullptr, false);
        if (!record.is_object()) return;
        found_.reached = audit_field(record, "time");
        const auto is = [&](const char* field, const std::string& wanted) {
            return wanted.empty() || audit_field(record, field) == wanted;
        };
        const bool wanted = is("session", query_.session) && is("operation", query_.operation) &&
                            is("result", query_.result) &&
                            (query_.user.empty() || is_user(audit_field(record, "user"), query_.user)) &&
                            (query_.path.empty() || znode::is_at_or_below(audit_field(record, "path"), query_.path)) &&
                            found_.reached >= since_;
        if (wanted) found_.records.push_back({std::string(line), found_.reached, position_in(file, end)});
    }

    const AuditQuery& query_;
    std::vector<File> files_;
    std::string since_;
    std::int64_t bytes_ = 0;
    AuditResults found_;
};

}  // namespace

AuditResults AuditLog::search(const AuditQuery& query) const { return Search(config_, query).run(); }

std::string audit_field(const json& record, const char* name) {
    const auto found = record.find(name);
    return found != record.end() && found->is_string() ? found->get<std::string>() : std::string();
}

}  // namespace zabd::admin
