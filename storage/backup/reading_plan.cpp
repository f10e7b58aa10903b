#include "storage/backup/reading_plan.hpp"

#include "storage/disk/file.hpp"
#include "wire/jute.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <ranges>
#include <utility>
#include <vector>

namespace zabd::backup {
namespace {

/// The sorted keys of the files.
struct VerifyRecord {
    std::vector<std::int64_t> read;
    std::vector<std::int64_t> passed_over;
    std::int64_t end_ms = 0;

    static void fields(auto& self, auto&& visit) { visit(self.read, self.passed_over, self.end_ms); }
};

std::int64_t record_key(const std::string& text) { return static_cast<std::int64_t>(std::hash<std::string>()(text)); }

}  // namespace

ReadingPlan::ReadingPlan(const Catalog& catalog, const RecordPlace& place) {
    std::map<std::int32_t, Name> previous;  // of each member
    for (const auto& [name, text] : catalog.files()) {
        auto& last = previous.try_emplace(name.server, name).first->second;
        const bool is_link = name.kind == Kind::kLog && name.zxid != last.zxid;
        const auto info = catalog.info_of(name);
        const auto key = record_key(fmt::format("{}\n{} {} {} {}", place.archive, text, info.bytes,
                                                info.written_ms.value_or(0), is_link ? last.zxid.value + 1 : 0));
        files_.emplace_hint(files_.end(), name, File{key, info.bytes, is_link ? name.time_ms - last.time_ms : 0});
        if (name.kind == Kind::kLog || !catalog.listing().has_log_to(name)) last = name;
        end_ms_ = std::max(end_ms_, name.time_ms);
    }
    if (!place.directory.empty())
        path_ = place.directory / fmt::format("{:016x}", static_cast<std::uint64_t>(record_key(place.archive)));
    const bool knows_files = load();
    save();
    if (!knows_files || !why_no_record_.empty()) choose_sample();
}

bool ReadingPlan::load() {
    const auto record =
        wire::decoded<VerifyRecord>(storage::read_file(storage::real_file_system(), path_).value_or(""));
    if (!record) return false;
    bool knows_files = false;
    for (auto& file : files_ | std::views::values) {
        if (std::binary_search(record->read.begin(), record->read.end(), file.key)) file.state = State::kRead;
        if (std::binary_search(record->passed_over.begin(), record->passed_over.end(), file.key))
            file.state = State::kPassedOver;
        knows_files = knows_files || file.state != State::kDue;
    }
    if (knows_files && record->end_ms > end_ms_) lost_end_ms_ = record->end_ms;
    return knows_files;
}

void ReadingPlan::choose_sample() {
    constexpr std::size_t kNewestFiles = 48, kPauses = 16;
    constexpr std::uint64_t kNewestBytes = 16 << 20;
    std::vector<File*> newest, paused;
    std::uint64_t bytes = 0;
    for (auto& file : files_ | std::views::values | std::views::reverse) {
        if (file.state == State::kRead) continue;
        file.state = State::kPassedOver;
        if (newest.size() < kNewestFiles && file.bytes <= kNewestBytes - bytes) {
            newest.push_back(&file);
            bytes += file.bytes;
        } else if (file.pause_ms > 0 && file.bytes <= kNewestBytes / kPauses) {
            paused.push_back(&file);
        }
    }
    std::ranges::stable_sort(paused, std::greater(), &File::pause_ms);
    const auto usual_ms = paused.empty() ? 0 : paused[paused.size() / 2]->pause_ms;
    for (auto* file : paused | std::views::take(kPauses))
        if (file->pause_ms > usual_ms + usual_ms / 2) file->state = State::kDue;
    for (auto* file : newest) file->state = State::kDue;
}

void ReadingPlan::save() {
    if (path_.empty()) {
        why_no_record_ = "neither XDG_CACHE_HOME nor HOME is set";
        return;
    }
    VerifyRecord record;
    record.end_ms = lost_end_ms_.value_or(end_ms_);
    for (const auto& file : files_ | std::views::values)
        if (file.state != State::kDue)
            (file.state == State::kRead ? record.read : record.passed_over).push_back(file.key);
    std::ranges::sort(record.read);
    std::ranges::sort(record.passed_over);
    auto& files = storage::real_file_system();
    auto saved = files.make_directories(path_.parent_path());
    if (saved) saved = storage::replace_file(files, path_, wire::encoded(record));
    why_no_record_ = saved ? "" : saved.error().where;
}

}  // namespace zabd::backup
