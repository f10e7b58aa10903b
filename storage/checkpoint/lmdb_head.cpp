#include "storage/checkpoint/lmdb_head.hpp"

#include "storage/checkpoint/lmdb_environment.hpp"
#include "storage/disk/crc32c.hpp"
#include "storage/disk/file.hpp"
#include "wire/jute.hpp"

#include <string>
#include <string_view>

namespace zabd::storage {

namespace fs = std::filesystem;

namespace {

constexpr std::string_view kHeadMagic = "zabdhead";
constexpr std::uint64_t kPages = 2;

Result<std::string> first_bytes(File& file, std::uint64_t size) {
    std::string bytes(size, '\0');
    const auto read = ZABD_TRY(file.read_at(0, bytes));
    bytes.resize(read);
    return bytes;
}

Result<std::string> read_head(const fs::path& data) {
    const auto path = head_of(data);
    const auto corrupt = [&](std::string_view what) {
        return std::unexpected(checkpoint_corruption(data.parent_path(), "its file head " + std::string(what)));
    };
    const bool there = ZABD_TRY(real_file_system().exists(path));
    if (!there) return corrupt("is missing");
    const auto content = ZABD_TRY(read_file(real_file_system(), path));
    if (!content.starts_with(kHeadMagic)) return corrupt("has no valid header");
    wire::Decoder in(std::string_view(content).substr(kHeadMagic.size()));
    const auto crc = static_cast<std::uint32_t>(in.get_int());
    if (in.failed() || crc != crc32c(in.rest())) return corrupt("fails its checksum");
    return std::string(in.rest());
}

}  // namespace

fs::path head_of(const fs::path& data) { return data.parent_path() / "head"; }

Result<bool> differs_from_head(const fs::path& data) {
    const auto pages = read_head(data);
    if (!pages && is_damage(pages.error())) return false;
    if (!pages) return std::unexpected(pages.error());
    const auto file = ZABD_TRY(real_file_system().open_to_read(data));
    const auto there = ZABD_TRY(first_bytes(*file, pages->size()));
    return there != *pages;
}

Result<void> save_head(const fs::path& data, std::uint64_t page_bytes) {
    const auto file = ZABD_TRY(real_file_system().open(data));
    const auto pages = ZABD_TRY(first_bytes(*file, kPages * page_bytes));
    std::string content(kHeadMagic);
    wire::Encoder out(content);
    out.put_int(static_cast<std::int32_t>(crc32c(pages)));
    out.put_raw(pages);
    return replace_file(real_file_system(), head_of(data), content);
}

Result<void> restore_head(const fs::path& data) {
    const auto pages = ZABD_TRY(read_head(data));
    const auto file = ZABD_TRY(real_file_system().open(data));
    const auto there = ZABD_TRY(first_bytes(*file, pages.size()));
    if (there == pages) return {};
    if (there.size() != pages.size())
        return std::unexpected(checkpoint_corruption(data.parent_path(), "it is shorter than its first two pages"));
    ZABD_TRY(file->write_at(0, pages));
    return file->sync_data();
}

}  // namespace zabd::storage
