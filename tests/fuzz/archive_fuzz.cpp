// Any files as an archive: verify, a search for a time and a restore end with an answer or an error, never more.
//
// Input     files, each after its length. Their checksums are made to fit, so that the checks behind them are reached.
#include "base/assert.hpp"
#include "base/big_endian.hpp"
#include "storage/backup/replay.hpp"
#include "storage/backup/store/directory_store.hpp"
#include "storage/backup/time_search.hpp"
#include "storage/backup/verify.hpp"
#include "storage/disk/crc32c.hpp"
#include "tests/fuzz/input.hpp"
#include "tests/unit/storage/memory_file_system.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

namespace {

using namespace zabd;
using namespace zabd::backup;

std::string with_checksums(std::string file) {
    std::uint32_t checksum = 0;
    for (auto at = kMagic.size() + sizeof kFormatVersion; at + kFrameHeadBytes <= file.size();) {
        const auto length = load_big_endian<std::uint32_t>(file.data() + at);
        checksum = storage::crc32c(std::string_view(file).substr(at + kFrameHeadBytes, length), checksum);
        store_big_endian(file.data() + at + 4, checksum);
        at += kFrameHeadBytes + length;
    }
    return file;
}

void restore_from(const HistoryChain& line) {
    const auto& last = line.names().back();
    Replay replay({});
    if (replay.read_to(line, last.zxid)) ZABD_ASSERT(replay.zxid_seen() <= last.zxid);
    (void)zxid_at(last.time_ms - 1, &line, nullptr);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    storage::MemoryFileSystem files;
    for (fuzz::Input input(data, size); !input.empty();) {
        const auto content = with_checksums(std::string(input.text()));
        files.put("/next", content);
        if (const auto reader = FileReader::open(files, "/next"))
            files.put("/no-archive/" + Name::of(reader->header()).text(), content);
    }
    DirectoryStore store(files, "/no-archive");
    const auto catalog = Catalog::open(store);
    if (!catalog) return 0;
    ZABD_ASSERT(!text_of(verify(store).value()).empty());
    for (const auto& history : catalog->histories()) restore_from(HistoryChain(*catalog, history));
    return 0;
}
