#include "storage/hard_state.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "storage/disk/crc32c.hpp"
#include "storage/format_file.hpp"
#include "wire/jute.hpp"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

namespace zabd::storage {

namespace {

constexpr std::string_view kHardStateMagic = "zabdhard";
constexpr std::size_t kCrcAt = 8;
constexpr std::size_t kSlotBytesUsed = 100;

constexpr std::size_t kLineageBytes = 36;       // with its checksum
constexpr std::size_t kMemberSupportAt = 3472;  // after the most timelines, where releases up to 0.5.0 do not read
constexpr std::size_t kFenceAt = kHardStateSlotBytes - 10;
constexpr std::size_t kMarksAt = kFenceAt - 6;  // after the most entries of the members' support
constexpr int kProvenanceShift = 14;
static_assert(kFormerTimeoutMax.count() < 1 << kProvenanceShift);

/// At the end of a slot, which releases up to 0.5.0 do not read.
std::string fence_mark(std::string_view slot) {
    std::string mark = "fenced";
    wire::Encoder(mark).put_int(static_cast<std::int32_t>(crc32c(slot.substr(0, kFenceAt))));
    return mark;
}

/// The other slot gets the same state under the number before. So 0.2.0 reads the file too, and the next write goes
/// there.
HardStateSlot copy_of(HardStateSlot slot) {
    --slot.write;
    return slot;
}

std::uint64_t offset_of(const HardStateSlot& slot) { return slot.write % kHardStateSlots * kHardStateSlotBytes; }

std::string file_content(const HardStateSlot& slot) {
    std::string content(kHardStateSlots * kHardStateSlotBytes, '\0');
    for (const auto& one : {slot, copy_of(slot)})
        content.replace(offset_of(one), kHardStateSlotBytes, encode_slot(one));
    return content;
}

bool is_zeros(std::string_view bytes) { return bytes.find_first_not_of('\0') == bytes.npos; }

Result<HardStateFound> found_in(std::string_view content, const std::filesystem::path& path) {
    std::vector<HardStateSlot> valid;
    bool other_is_blank = false;
    for (std::uint64_t at = 0; at < kHardStateSlots * kHardStateSlotBytes; at += kHardStateSlotBytes) {
        const auto bytes = content.substr(std::min<std::size_t>(content.size(), at), kHardStateSlotBytes);
        if (auto slot = decode_slot(bytes); slot && offset_of(*slot) == at) valid.push_back(std::move(*slot));
        other_is_blank = other_is_blank || (bytes.size() == kHardStateSlotBytes && is_zeros(bytes));
    }
    std::ranges::sort(valid, std::greater(), &HardStateSlot::write);
    // 0.2.0 made no copies, so its invalid slot may have been the newer one. But it also left slots blank.
    const bool without_copy = valid.size() == 1 && !valid.front().copied;
    if (valid.empty() || (without_copy && !other_is_blank))
        return failure(ErrorKind::kCorrupt, path.string() +
                                                ": corrupt: it is unknown which epochs this server accepted and "
                                                "whether its history is complete");
    const bool redundant = valid.size() == kHardStateSlots && valid.front().copied && valid.back().copied &&
                           valid.front().state == valid.back().state;
    return HardStateFound{.newest = valid.front(), .redundant = redundant, .may_be_outdated = without_copy};
}

/// False: torn or corrupt. Releases before 0.4.0 write zeros in their place, which mean that there are none.
bool decode_timelines(std::string_view slot, Timelines& timelines) {
    wire::Decoder in(slot.substr(kSlotBytesUsed + kLineageBytes));
    if (is_zeros(in.rest().substr(0, sizeof(std::int32_t) + sizeof(TimelineId)))) return true;
    wire::decode(in, timelines);
    const auto sum = crc32c(slot.substr(0, slot.size() - in.rest().size()));
    return static_cast<std::uint32_t>(in.get_int()) == sum && !in.failed() && timelines.size() <= kTimelinesMax;
}

void append_member_support(const MemberSupport& support, std::string& slot) {
    ZABD_ASSERT(slot.size() <= kMemberSupportAt);
    slot.resize(kMemberSupportAt);
    wire::Encoder out(slot);
    out.put_int(static_cast<std::int32_t>(support.size()));
    for (const auto& [server, level] : support)
        wire::encode_fields(out, static_cast<std::int32_t>(server), std::to_underlying(level));
    out.put_int(static_cast<std::int32_t>(crc32c(std::string_view(slot).substr(kMemberSupportAt))));
}

/// Empty if it is missing or corrupt. The slot stays valid, because the members will report again.
MemberSupport decode_member_support(std::string_view slot) {
    const auto bytes = slot.substr(std::min(slot.size(), kMemberSupportAt));
    wire::Decoder in(bytes);
    MemberSupport support;
    for (auto left = in.get_count(sizeof(ServerId) + 1).value_or(0); left != 0; --left) {
        const auto server = static_cast<ServerId>(in.get_int());
        std::uint8_t level = 0;  // 0.6.0 reads it as a bool
        wire::decode(in, level);
        support[server] = std::min(static_cast<Support>(level), Support::kTenants);
    }
    const auto sum = crc32c(bytes.substr(0, bytes.size() - in.rest().size()));
    const bool intact = static_cast<std::uint32_t>(in.get_int()) == sum && !in.failed();
    return intact && support.size() <= kMemberSupportMax ? support : MemberSupport();
}

/// Provenance and former timeout. All zeros for the defaults, which is what earlier releases write.
std::string marks_of(const HardState& state, std::string_view before) {
    const auto value = std::to_underlying(state.provenance) << kProvenanceShift | state.former_timeout.count();
    std::string marks{static_cast<char>(value >> 8), static_cast<char>(value)};
    wire::Encoder(marks).put_int(value == 0 ? 0 : static_cast<std::int32_t>(crc32c(std::string(before) + marks)));
    return marks;
}

/// False: torn or corrupt.
bool decode_marks(std::string_view slot, HardState& state) {
    if (slot.size() < kFenceAt) return true;
    const auto value = static_cast<unsigned char>(slot[kMarksAt]) << 8 | static_cast<unsigned char>(slot[kMarksAt + 1]);
    state.provenance = static_cast<Provenance>(value >> kProvenanceShift);
    state.former_timeout = std::chrono::seconds(value & ((1 << kProvenanceShift) - 1));
    return state.provenance <= Provenance::kCopyPromised &&
           slot.substr(kMarksAt).starts_with(marks_of(state, slot.substr(0, kMarksAt)));
}

/// The first line of the file of the members.
std::string members_heading(std::string_view members) { return "crc32c " + hex(crc32c(members)) + "\n"; }

Result<std::string> read_members_file(FileSystem& files, const std::filesystem::path& path) {
    const auto content = ZABD_TRY(read_file(files, path));
    auto members = content.substr(content.find('\n') + 1);
    if (!content.starts_with(members_heading(members)))
        return failure(ErrorKind::kCorrupt, path.string() + ": corrupt or edited: the membership is unknown");
    return members;
}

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
    if (slot.copied) {
        wire::encode(sealed, slot.state.lineage);
        sealed.put_int(static_cast<std::int32_t>(crc32c(out)));
        ZABD_ASSERT(out.size() == kSlotBytesUsed + kLineageBytes);
    }
    if (slot.copied && !slot.state.timelines.empty()) {
        wire::encode(sealed, slot.state.timelines);
        sealed.put_int(static_cast<std::int32_t>(crc32c(out)));
    }
    if (!slot.state.member_support.empty()) append_member_support(slot.state.member_support, out);
    ZABD_ASSERT(out.size() <= kMarksAt);
    ZABD_ASSERT(slot.state.former_timeout <= kFormerTimeoutMax);
    out.resize(kMarksAt);
    out += marks_of(slot.state, out);
    if (slot.state.fenced) out += fence_mark(out);
    out.resize(kHardStateSlotBytes);
    return out;
}

std::optional<HardStateSlot> decode_slot(std::string_view bytes) {
    if (bytes.size() < kSlotBytesUsed + kLineageBytes || !bytes.starts_with(kHardStateMagic)) return std::nullopt;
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
    in = wire::Decoder(bytes.substr(kSlotBytesUsed, kLineageBytes));
    slot.copied = !is_zeros(in.rest());
    wire::decode(in, slot.state.lineage);
    const auto sum = crc32c(bytes.substr(0, kSlotBytesUsed + kLineageBytes - sizeof crc));
    if (slot.copied && static_cast<std::uint32_t>(in.get_int()) != sum) return std::nullopt;
    if (slot.copied && !decode_timelines(bytes, slot.state.timelines)) return std::nullopt;
    if (!decode_marks(bytes, slot.state)) return std::nullopt;
    slot.state.member_support = decode_member_support(bytes);
    slot.state.fenced = bytes.ends_with(fence_mark(bytes));
    return slot;
}

Result<HardStateFound> read_hard_state(FileSystem& files, const std::filesystem::path& path) {
    const auto content = ZABD_TRY(read_file(files, path));
    return found_in(content, path);
}

Result<void> write_hard_state(Volume& files, const std::filesystem::path& path, const StoredHardState& state) {
    const auto members = Layout::members_beside(path);
    const bool had_members = ZABD_TRY(files.exists(members));
    if (had_members || !state.members.empty())
        ZABD_TRY(replace_file(files, members, members_heading(state.members) + state.members));
    return replace_file(files, path, file_content({.write = 2, .state = state}), true);
}

Result<std::unique_ptr<HardStateFile>> HardStateFile::open(FileSystem& files, const std::filesystem::path& path,
                                                           const std::optional<StoredHardState>& initial) {
    const auto names = ZABD_TRY(files.list(path.parent_path()));
    if (!std::ranges::binary_search(names, path.filename().string())) {
        if (!initial) return failure(ErrorKind::kCorrupt, path.string() + ": is missing");
        const auto content = file_content({.write = 2, .state = *initial});
        ZABD_TRY(replace_file(files, path, content, true));
    }
    auto file = ZABD_TRY(files.open(path));
    std::unique_ptr<HardStateFile> hard_state(new HardStateFile(files, path, std::move(file)));
    ZABD_TRY(hard_state->read());
    if (std::ranges::binary_search(names, Layout::members_beside(path).filename().string()))
        ZABD_TRY(hard_state->read_members());
    if (const auto format = Layout::format_beside(path); std::ranges::binary_search(names, format.filename().string()))
        hard_state->current_.has_tenants = ZABD_TRY(format_has_tenants(files, format));
    return hard_state;
}

Result<std::string> read_stored_members(Volume& files, const Layout& layout) {
    const bool there = ZABD_TRY(files.exists(layout.members()));
    return there ? read_members_file(files, layout.members()) : "";
}

Result<void> HardStateFile::read_members() {
    current_.members = ZABD_TRY(read_members_file(files_, Layout::members_beside(path_)));
    const auto file = ZABD_TRY(files_.open(Layout::members_beside(path_)));
    file->track(0, members_heading(current_.members) + current_.members);
    return files_.sync_directory(path_.parent_path());  // its name may not be durable yet
}

Result<void> HardStateFile::read() {
    file_->drop_cache();
    const auto content = ZABD_TRY(read_contents(*file_));
    const auto found = ZABD_TRY(found_in(content, path_));
    file_->track(0, content);
    write_last_ = found.newest.write;
    current_ = found.newest.state;
    redundant_ = found.redundant;
    may_be_outdated_ = found.may_be_outdated;
    return file_->sync_data();  // it may have been read from the page cache only
}

Result<void> HardStateFile::save(const StoredHardState& state) {
    ZABD_ASSERT(state.accepted_epoch >= current_.accepted_epoch && state.current_epoch >= current_.current_epoch);
    ZABD_ASSERT(state.current_epoch <= state.accepted_epoch);
    ZABD_ASSERT(state.generation >= current_.generation);
    ZABD_ASSERT(state.timelines.size() <= kTimelinesMax);  // a longer chain would read back as corrupt
    // The mark comes before a generation with tenants, and goes after one without.
    if (state.has_tenants && !current_.has_tenants) {
        ZABD_TRY(save_has_tenants(true));
        if (state == current_) return {};
    }
    if (state.members != current_.members) {
        const auto content = members_heading(state.members) + state.members;
        ZABD_TRY(replace_file(files_, Layout::members_beside(path_), content));
        current_.members = state.members;
        if (state == current_) return {};
    }
    const HardStateSlot slot{.write = write_last_ + 1, .state = state};
    const auto saved = found_no_space_ ? replace(slot) : overwrite(slot);
    found_no_space_ = !saved && saved.error().code == ErrorKind::kNoSpace;
    if (!saved) return saved;
    write_last_ = slot.write;
    const bool had_tenants = std::exchange(current_, state).has_tenants;
    current_.has_tenants = had_tenants;
    redundant_ = true;
    may_be_outdated_ = false;
    return state.has_tenants == had_tenants ? Result<void>() : save_has_tenants(false);
}

Result<void> HardStateFile::save_has_tenants(bool has_tenants) {
    ZABD_TRY(mark_format(files_, Layout::format_beside(path_), has_tenants));
    current_.has_tenants = has_tenants;
    return {};
}

Result<void> HardStateFile::ensure_copy() {
    if (redundant_) return {};
    ZABD_TRY(save(StoredHardState(current_)));
    return file_->sync_data();
}

Result<void> HardStateFile::forget_members() {
    if (std::exchange(current_.members, {}).empty()) return {};
    ZABD_TRY(files_.remove(Layout::members_beside(path_)));
    return files_.sync_directory(path_.parent_path());
}

Result<void> HardStateFile::overwrite(const HardStateSlot& slot) {
    ZABD_TRY(file_->write_at(offset_of(slot), encode_slot(slot)));
    ZABD_TRY(file_->sync_data());
    const auto copy = copy_of(slot);
    ZABD_TRY(file_->write_at(offset_of(copy), encode_slot(copy)));
    file_->track(offset_of(slot), encode_slot(slot));
    // An election does not wait for the copy. But the former generation is deleted next, and nothing may point to it.
    return slot.state.generation == current_.generation ? Result<void>() : file_->sync_data();
}

Result<void> HardStateFile::replace(const HardStateSlot& slot) {
    ZABD_TRY(replace_file(files_, path_, file_content(slot), true));
    file_ = ZABD_TRY(files_.open(path_));
    return {};
}

}  // namespace zabd::storage
