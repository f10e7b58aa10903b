#include "storage/hard_state.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "storage/disk/crc32c.hpp"
#include "wire/jute.hpp"

#include <algorithm>
#include <utility>

namespace zabd::storage {

namespace {

constexpr std::string_view kHardStateMagic = "zabdhard";
constexpr std::size_t kCrcAt = 8;
constexpr std::size_t kSlotBytesUsed = 100;

/// The content of a new file, in which one slot is used.
std::string file_content(const HardStateSlot& slot) {
    std::string content(kHardStateSlots * kHardStateSlotBytes, '\0');
    return content.replace(slot.write % kHardStateSlots * kHardStateSlotBytes, kHardStateSlotBytes, encode_slot(slot));
}

constexpr const char* kMembersFile = "members";

/// The first line of the file of the members.
std::string members_heading(std::string_view members) { return "crc32c " + hex(crc32c(members)) + "\n"; }

}  // namespace

std::string encode_slot(const HardStateSlot& slot) {
    std::string content;
    wire::Encoder encoder(content);
    encoder.put_long(static_cast<std::int64_t>(slot.write));
    encoder.put_long(static_cast<std::int64_t>(slot.state.generation));
    encoder.put_int(static_cast<std::int32_t>(slot.state.accepted_epoch));
    encoder.put_int(static_cast<std::int32_t>(slot.state.current_epoch));
    encoder.put_int(slot.state.has_history ? 1 : 0);
    encoder.put_int(slot.state.provisional ? 1 : 0);
    encoder.put_raw({reinterpret_cast<const char*>(slot.state.secret.data()), slot.state.secret.size()});
    for (const auto zxid : {slot.state.fuzzy_until, slot.state.mixed_from, slot.state.mixed_until})
        encoder.put_long(static_cast<std::int64_t>(zxid.value));

    std::string out(kHardStateMagic);
    wire::Encoder sealed(out);
    sealed.put_int(static_cast<std::int32_t>(crc32c(content)));
    sealed.put_raw(content);
    ZABD_ASSERT(out.size() == kSlotBytesUsed);
    out.resize(kHardStateSlotBytes);
    return out;
}

std::optional<HardStateSlot> decode_slot(std::string_view bytes) {
    if (bytes.size() < kSlotBytesUsed || !bytes.starts_with(kHardStateMagic)) return std::nullopt;
    wire::Decoder in(bytes.substr(kCrcAt, kSlotBytesUsed - kCrcAt));
    const auto crc = static_cast<std::uint32_t>(in.get_int());
    if (crc != crc32c(in.rest())) return std::nullopt;
    HardStateSlot slot;
    slot.write = static_cast<std::uint64_t>(in.get_long());
    slot.state.generation = static_cast<std::uint64_t>(in.get_long());
    slot.state.accepted_epoch = static_cast<Epoch>(in.get_int());
    slot.state.current_epoch = static_cast<Epoch>(in.get_int());
    const auto has_history = in.get_int();
    const auto provisional = in.get_int();
    if (has_history < 0 || has_history > 1 || provisional < 0 || provisional > 1 || slot.write == 0)
        return std::nullopt;
    slot.state.has_history = has_history == 1;
    slot.state.provisional = provisional == 1;
    const auto secret = in.rest().substr(0, slot.state.secret.size());
    std::ranges::copy(secret, reinterpret_cast<char*>(slot.state.secret.data()));
    in = wire::Decoder(in.rest().substr(secret.size()));
    for (auto* zxid : {&slot.state.fuzzy_until, &slot.state.mixed_from, &slot.state.mixed_until})
        zxid->value = static_cast<std::uint64_t>(in.get_long());
    return slot;
}

Result<std::unique_ptr<HardStateFile>> HardStateFile::open(FileSystem& files, const std::filesystem::path& path,
                                                           const std::optional<StoredHardState>& initial) {
    const auto names = files.list(path.parent_path());
    if (!names) return std::unexpected(names.error());
    if (!std::ranges::binary_search(*names, path.filename().string())) {
        if (!initial)
            return failure(ErrorKind::kDamaged,
                           path.string() + ": is missing. Restore a backup, or start a member empty");
        const auto content = file_content({.write = 1, .state = *initial});
        if (auto made = replace_file(files, path, content, true); !made) return std::unexpected(made.error());
    }
    auto file = files.open(path);
    if (!file) return std::unexpected(file.error());
    std::unique_ptr<HardStateFile> hard_state(new HardStateFile(files, path, std::move(*file)));
    if (auto read = hard_state->read(); !read) return std::unexpected(read.error());
    if (std::ranges::binary_search(*names, std::string(kMembersFile)))
        if (auto read = hard_state->read_members(); !read) return std::unexpected(read.error());
    return hard_state;
}

Result<void> HardStateFile::read_members() {
    const auto path = path_.parent_path() / kMembersFile;
    const auto file = files_.open(path);
    if (!file) return std::unexpected(file.error());
    const auto content = read_whole(**file);
    if (!content) return std::unexpected(content.error());
    current_.members = content->substr(content->find('\n') + 1);
    if (!content->starts_with(members_heading(current_.members)))
        return failure(ErrorKind::kDamaged,
                       path.string() +
                           ": damaged or edited: it is unknown who the members are. Start this member with "
                           "an empty directory if a majority of the others is intact");
    return files_.sync_directory(path.parent_path());  // its name may not be durable yet
}

Result<void> HardStateFile::read() {
    file_->drop_cache();
    const auto content = read_whole(*file_);
    if (!content) return std::unexpected(content.error());
    for (std::uint64_t n = 0; n < kHardStateSlots; ++n) {
        const auto at = std::min<std::size_t>(content->size(), n * kHardStateSlotBytes);
        const auto slot = decode_slot(std::string_view(*content).substr(at, kHardStateSlotBytes));
        if (!slot || slot->write % kHardStateSlots != n || slot->write <= write_last_) continue;
        write_last_ = slot->write;
        current_ = slot->state;
    }
    if (write_last_ == 0) {
        return failure(ErrorKind::kDamaged,
                       path_.string() +
                           ": damaged: it is unknown which epochs this server accepted and whether its history is "
                           "complete. Restore a backup. One member must start with an empty directory instead "
                           "if a majority of the others is intact");
    }
    return file_->sync_data();  // it may have been read from the page cache only
}

Result<void> HardStateFile::save(const StoredHardState& state) {
    ZABD_ASSERT(state.accepted_epoch >= current_.accepted_epoch && state.current_epoch >= current_.current_epoch);
    ZABD_ASSERT(state.current_epoch <= state.accepted_epoch);
    ZABD_ASSERT(state.generation >= current_.generation);
    if (state.members != current_.members) {
        const auto content = members_heading(state.members) + state.members;
        if (auto saved = replace_file(files_, path_.parent_path() / kMembersFile, content); !saved) return saved;
        current_.members = state.members;
        if (state == current_) return {};
    }
    const HardStateSlot slot{.write = write_last_ + 1, .state = state};
    const auto saved = found_no_space_ ? replace(slot) : overwrite(slot);
    found_no_space_ = !saved && saved.error().code == ErrorKind::kNoSpace;
    if (!saved) return saved;
    write_last_ = slot.write;
    current_ = state;
    return {};
}

Result<void> HardStateFile::forget_members() {
    if (std::exchange(current_.members, {}).empty()) return {};
    if (auto removed = files_.remove(path_.parent_path() / kMembersFile); !removed) return removed;
    return files_.sync_directory(path_.parent_path());
}

Result<void> HardStateFile::overwrite(const HardStateSlot& slot) {
    const auto at = slot.write % kHardStateSlots * kHardStateSlotBytes;
    if (auto written = file_->write_at(at, encode_slot(slot)); !written) return written;
    return file_->sync_data();
}

Result<void> HardStateFile::replace(const HardStateSlot& slot) {
    if (auto replaced = replace_file(files_, path_, file_content(slot), true); !replaced) return replaced;
    auto file = files_.open(path_);
    if (!file) return std::unexpected(file.error());
    file_ = std::move(*file);
    return {};
}

}  // namespace zabd::storage
