#include "storage/format_file.hpp"

#include "base/number.hpp"
#include "storage/contents.hpp"

#include <cstdio>
#include <string>
#include <string_view>

namespace zabd::storage {

namespace {

/// The format's number. From 3 on the first release that reads it follows, as in "3 (zabd 1.4 or later)": a release
/// that refuses the directory shows all of this. So whatever changes in a file of the directory, the number here does
/// too.
constexpr std::string_view kVersion = "2";
static_assert(kVersion == "2" || kVersion.find(" (zabd ") != std::string_view::npos);
/// The files are the same, but an earlier release would serve the tenants' nodes to everybody.
constexpr std::string_view kVersionWithTenants =
    "3 (zabd 0.7 or later, until all tenants are removed; if they are, start 0.7 once more)";
constexpr std::string_view kHoldsAll = "state+log";
constexpr std::string_view kHoldsState = "state";
constexpr std::string_view kHoldsLog = "log";

/// The content of DIR/zabd/format.
struct Format {
    std::string holds;
    std::uint64_t identity = 0;
    bool has_tenants = false;
};

std::string written(const Format& format) {
    char identity[17];
    std::snprintf(identity, sizeof identity, "%016llx", static_cast<unsigned long long>(format.identity));
    return "version " + std::string(format.has_tenants ? kVersionWithTenants : kVersion) + "\nholds " + format.holds +
           "\nidentity " + identity + "\n";
}

/// The rest of the line that begins with `key`.
std::string value_of(std::string_view text, std::string_view key) {
    const auto line = text.find(std::string(key) + " ");
    if (line == text.npos || (line != 0 && text[line - 1] != '\n')) return {};
    const auto value = text.substr(line + key.size() + 1);
    return std::string(value.substr(0, value.find('\n')));
}

Result<Format> read_format(FileSystem& files, const std::filesystem::path& path) {
    const auto text = ZABD_TRY(read_file(files, path));
    const auto version = value_of(text, "version");
    if (version != kVersion && version != kVersionWithTenants && version.find_first_of("0123456789") == 0) {
        return failure(ErrorKind::kUnsupported, path.string() + ": version '" + version + "', but this zabd reads " +
                                                    std::string(kVersion) + ": use the version of zabd that wrote it");
    }
    Format format{.holds = value_of(text, "holds"),
                  .identity = leading_number<std::uint64_t>(value_of(text, "identity"), 16).value_or(0),
                  .has_tenants = version == kVersionWithTenants};
    if (written(format) != text ||
        (format.holds != kHoldsAll && format.holds != kHoldsState && format.holds != kHoldsLog))
        return failure(ErrorKind::kCorrupt, path.string() + ": is corrupt");
    return format;
}

Result<std::optional<Format>> read_format(Volume& files, const Layout& side) {
    const bool there = ZABD_TRY(files.exists(side.format()));
    if (!there) return std::nullopt;
    auto format = ZABD_TRY(read_format(files, side.format()));
    return format;
}

Result<void> check_pair(Volume& files, const Layout& layout, const Format& state) {
    const auto& root = layout.root();
    const auto& log_root = layout.log_root();
    if (state.holds == kHoldsLog) {
        return failure(ErrorKind::kBadConfig, root.string() +
                                                  ": holds only a log: it is the dataLogDir of another dataDir. Are "
                                                  "dataDir and dataLogDir swapped?");
    }
    if (state.holds == kHoldsAll) {
        if (!layout.is_split()) return {};
        return failure(ErrorKind::kBadConfig, root.string() + ": holds its log itself: remove dataLogDir=" +
                                                  log_root.string() + " from the configuration");
    }
    if (!layout.is_split()) {
        return failure(ErrorKind::kBadConfig,
                       root.string() + ": its log is in another directory: set dataLogDir to it, as it was before");
    }
    const auto log = ZABD_TRY(read_format(files, layout.log_side()));
    if (!log) return failure(ErrorKind::kCorrupt, layout.log_side().format().string() + ": is missing");
    if (log->holds == kHoldsLog && log->identity == state.identity) return {};
    return failure(ErrorKind::kBadConfig, log_root.string() + ": is not the log directory of " + root.string() +
                                              ", but belongs to another server: check dataLogDir");
}

/// For a dataDir without a format. The dataLogDir may have one without records, if a crash came between the two.
Result<void> check_unused(Volume& files, const Layout& layout) {
    const bool has_data = ZABD_TRY(holds_data(files, Layout(layout.root())));
    if (has_data) return failure(ErrorKind::kCorrupt, layout.format().string() + ": is missing");
    const auto log_format = ZABD_TRY(read_format(files, layout.log_side()));
    const bool has_log = ZABD_TRY(holds_data(files, layout.log_side()));
    if (!log_format || !has_log) return {};
    return failure(ErrorKind::kBadConfig, layout.log_root().string() + ": holds the log of another directory than " +
                                              layout.root().string() +
                                              ", which is empty: check dataDir and dataLogDir");
}

/// An earlier start may have created these directories, and ended before it synced them.
Result<void> sync_ancestors(Volume& files, const Layout& side) {
    // Those above the root may be closed to us, or on a file system that cannot sync. We created nothing there.
    for (auto path = side.root(); path.has_relative_path(); path = path.parent_path())
        (void)files.sync_directory(path.has_parent_path() ? path.parent_path() : ".");
    return files.sync_directory(side.root());
}

}  // namespace

Result<std::uint64_t> format_if_unused(Volume& files, const Layout& layout, const Metadata& initial) {
    const auto identity = ZABD_TRY(check_formats(files, layout));
    if (identity) return *identity;
    ZABD_TRY(files.make_directories(layout.log(0)));
    ZABD_TRY(files.make_directories(layout.checkpoint(0)));
    ZABD_TRY(HardStateFile::open(files, layout.hard_state(), initial.hard_state));
    ZABD_TRY(write_formats(files, layout, initial.identity, false));
    return initial.identity;
}

Result<void> write_formats(Volume& files, const Layout& layout, std::uint64_t identity, bool has_tenants) {
    const auto write = [&](const Layout& side, std::string_view holds) -> Result<void> {
        ZABD_TRY(sync_ancestors(files, side));
        return replace_file(files, side.format(),
                            written({std::string(holds), identity, has_tenants && holds != kHoldsLog}));
    };
    if (!layout.is_split()) return write(layout, kHoldsAll);
    ZABD_TRY(write(layout.log_side(), kHoldsLog));
    return write(layout, kHoldsState);
}

Result<void> mark_format(FileSystem& files, const std::filesystem::path& path, bool has_tenants) {
    ZABD_TRY(files.open(path));  // if it was removed, a FileWatch makes us wait for the repair. A read would fail
    auto format = ZABD_TRY(read_format(files, path));
    format.has_tenants = has_tenants;
    return replace_file(files, path, written(format));
}

Result<bool> format_has_tenants(FileSystem& files, const std::filesystem::path& path) {
    const auto format = ZABD_TRY(read_format(files, path));
    return format.has_tenants;
}

Result<std::optional<std::uint64_t>> read_identity(Volume& files, const Layout& layout) {
    const auto format = ZABD_TRY(read_format(files, layout));
    return format ? std::optional(format->identity) : std::nullopt;
}

Result<std::optional<std::uint64_t>> check_formats(Volume& files, const Layout& layout) {
    ZABD_TRY(check_log_mounted(files, layout));
    const auto format = ZABD_TRY(read_format(files, layout));
    ZABD_TRY(format ? check_pair(files, layout, *format) : check_unused(files, layout));
    return format ? std::optional(format->identity) : std::nullopt;
}

Result<void> check_log_mounted(Volume& files, const Layout& layout) {
    const auto state = read_format(files, layout).value_or(std::nullopt);
    if (!state || state->holds != kHoldsState) return {};
    auto has_trace = files.exists(layout.log_side().format());
    if (has_trace && !*has_trace) has_trace = holds_data(files, layout.log_side());
    if (!has_trace) return failure(has_trace.error().code, has_trace.error().where + ". Is its disk mounted?");
    if (*has_trace) return {};
    return failure(ErrorKind::kCorrupt, layout.log_root().string() + ": the log of " + layout.root().string() +
                                            " should be here, but is not. Is its disk mounted?");
}

}  // namespace zabd::storage
