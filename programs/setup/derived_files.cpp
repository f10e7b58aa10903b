#include "programs/setup/derived_files.hpp"

#include "base/text.hpp"
#include "znode/credential.hpp"

namespace zabd::setup {
namespace {

constexpr auto kChecksumFile = "written.sha256";

/// A key store is kept nowhere else, so people may replace it.
bool is_derived(const Path& name) { return name.filename() != kServerKeyFile && name.filename() != kClientKeyFile; }

}  // namespace

Result<DerivedFiles> DerivedFiles::read(const Path& directory) {
    DerivedFiles files;
    files.directory_ = directory;
    const auto text = ZABD_TRY(read_optional(directory / kChecksumFile));
    for (std::string_view rest = text; !rest.empty();) {
        auto line = take_until("\n", rest);
        const auto checksum = take_until(" ", line);
        files.former_[std::string(trimmed(line))].emplace(checksum);
    }
    return files;
}

Result<bool> DerivedFiles::add(const Path& name, std::string text) {
    const auto present = ZABD_TRY(read_optional(directory_ / name));
    const bool changes = present != text;
    if (const auto known = former_.find(name); changes && !present.empty() && known != former_.end() &&
                                               !known->second.contains(znode::fingerprint_of(present)))
        return unusable(directory_ / name, "has been edited, but zabd init writes it. Make the change in " +
                                               directory_.string() + " itself, and remove this file");
    files_.emplace(is_derived(name) ? files_.end() : files_.begin(), name, std::move(text));
    return changes;
}

Result<void> DerivedFiles::write() const {
    Checksums wanted, both = former_;
    for (const auto& [name, text] : files_) {
        if (!is_derived(name)) continue;
        wanted[name] = {znode::fingerprint_of(text)};
        if (both.contains(name)) both[name].insert(znode::fingerprint_of(text));
    }
    if (!both.empty()) ZABD_TRY(write_checksums(both));
    for (const auto& [name, text] : files_) {
        ZABD_TRY(make_directory(directory_ / name.parent_path()));
        ZABD_TRY(write_file(directory_ / name, text));
    }
    return write_checksums(wanted);
}

Result<void> DerivedFiles::write_checksums(const Checksums& checksums) const {
    std::string text;
    for (const auto& [name, accepted] : checksums)
        for (const auto& checksum : accepted) text.append(checksum).append("  ").append(name).append("\n");
    return write_file(directory_ / kChecksumFile, text);
}

}  // namespace zabd::setup
