#include "storage/origin.hpp"

#include "base/system/descriptor.hpp"
#include "storage/contents.hpp"
#include "storage/disk/file.hpp"
#include "storage/recovery.hpp"
#include "wire/jute.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

namespace zabd::storage {
namespace {

/// In nanoseconds since 1970. 0: unknown, or there is no such file.
struct FileTimes {
    std::int64_t born = 0;
    std::int64_t written = 0;
    std::int64_t changed = 0;
    std::uint64_t inode = 0;
};

/// The content of the file `origin`.
struct Births {
    std::int64_t origin = 0;
    std::int64_t link = 0;
    static void fields(auto& self, auto&& visit) { visit(self.origin, self.link); }
};

Result<FileTimes> times_of(const std::filesystem::path& path) {
    struct statx status{};
    if (::statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS | STATX_BTIME, &status) != 0)
        return errno == ENOENT ? Result<FileTimes>() : std::unexpected(system_error(errno, path, "access"));
    const auto nanoseconds = [](statx_timestamp time) { return time.tv_sec * 1'000'000'000 + time.tv_nsec; };
    return FileTimes{(status.stx_mask & STATX_BTIME) != 0 ? nanoseconds(status.stx_btime) : 0,
                     nanoseconds(status.stx_mtime), nanoseconds(status.stx_ctime), status.stx_ino};
}

constexpr std::string_view kBorn = "born ";

std::string birth_line_of(const std::filesystem::path& file) {
    const auto times = times_of(file).value_or(FileTimes{});
    if (times.born == 0) return "inode " + std::to_string(times.inode) + "\n";
    return std::string(kBorn) + std::to_string(times.born) + "\n";
}

/// Empty if there is none.
std::string running_line(const Layout& layout) {
    return read_file(real_file_system(), layout.running_mark()).value_or("");
}

/// A clock that is set back also gives a write before the birth, but then the last change is before it too.
Result<bool> has_file_copied_after(const Layout& side, std::int64_t time) {
    std::vector paths{side.hard_state()};
    const auto generations = ZABD_TRY(generations_in(real_file_system(), side));
    for (const auto generation : generations) {
        const auto names = ZABD_TRY(real_file_system().list_if_present(side.log(generation)));
        for (const auto& name : names) paths.push_back(side.log(generation) / name);
    }
    for (const auto& path : paths) {
        const auto times = ZABD_TRY(times_of(path));
        if (times.born > time && times.written < times.born && times.born <= times.changed) return true;
    }
    return false;
}

/// Requires an origin.
Result<bool> is_copy(const Layout& side) {
    const auto content = ZABD_TRY(read_file(real_file_system(), side.origin()));
    const auto noted = wire::decoded<Births>(content).value_or(Births{});
    const auto origin = ZABD_TRY(times_of(side.origin()));
    const auto link = ZABD_TRY(times_of(side.origin_link()));
    const auto differ = [](std::int64_t one, std::int64_t other) { return one != 0 && other != 0 && one != other; };
    if (differ(noted.origin, origin.born) || differ(noted.link, link.born)) return true;
    return noted.origin != 0 ? has_file_copied_after(side, noted.origin) : false;
}

Result<void> write_origin(const Layout& side) {
    auto& files = real_file_system();
    std::error_code ignored;
    std::filesystem::remove(side.origin_link(), ignored);
    std::filesystem::create_symlink(side.format().filename(), side.origin_link(), ignored);
    const std::filesystem::path draft = side.origin().string() + ".tmp";
    const auto file = ZABD_TRY(files.create(draft));
    const auto origin = ZABD_TRY(times_of(draft));
    const auto link = ZABD_TRY(times_of(side.origin_link()));
    ZABD_TRY(file->write_at(0, wire::encoded(Births{origin.born, link.born})));
    ZABD_TRY(file->sync_all());
    ZABD_TRY(files.rename(draft, side.origin()));
    return files.sync_directory(side.home());
}

}  // namespace

RunningMark::RunningMark(const Layout& layout) : layout_(layout) {
    const auto file = layout_.running_mark();
    (void)::unlink(file.c_str());
    const Descriptor descriptor(::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0640));
    const auto line = birth_line_of(file);
    if (descriptor.valid()) (void)!::write(descriptor.get(), line.data(), line.size());
}

/// If somebody has replaced the directory with a copy, the mark is that of the copy.
RunningMark::~RunningMark() {
    if (!was_copied(layout_)) (void)::unlink(layout_.running_mark().c_str());
}

bool RunningMark::was_copied(const Layout& layout) {
    const auto line = running_line(layout);
    return line.ends_with('\n') && line != birth_line_of(layout.running_mark());  // a power cut may leave it unwritten
}

Result<void> check_origin(const Layout& layout) {
    std::vector<Layout> to_write;
    // Inode numbers may change in a reboot, so they are no reason to wait for other members.
    bool copied = RunningMark::was_copied(layout) && running_line(layout).starts_with(kBorn);
    for (const auto& side : layout.sides()) {
        const auto own = Layout::of_homes(side.home(), side.home());
        const bool has_origin = ZABD_TRY(real_file_system().exists(own.origin()));
        const bool copy = ZABD_TRY(has_origin ? is_copy(own) : false);
        if (copy || !has_origin) to_write.push_back(own);
        copied = copied || copy;
    }
    if (copied) ZABD_TRY(mark_as_copy(real_file_system(), layout));
    for (const auto& side : to_write)
        if (auto written = write_origin(side); !written && written.error().code != ErrorKind::kNoSpace) return written;
    return {};
}

Result<void> forget_origin(const Layout& layout) {
    auto& files = real_file_system();
    std::vector marks{layout.running_mark()};
    for (const auto& side : layout.sides()) marks.push_back(side.origin());
    for (const auto& mark : marks) {
        const bool exists = ZABD_TRY(files.exists(mark));
        if (!exists) continue;
        ZABD_TRY(files.remove(mark));
        ZABD_TRY(files.sync_directory(mark.parent_path()));
    }
    return {};
}

}  // namespace zabd::storage
