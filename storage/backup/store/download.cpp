#include "storage/backup/store/download.hpp"

#include <algorithm>
#include <future>
#include <iterator>
#include <ranges>
#include <utility>
#include <vector>

namespace zabd::backup {
namespace {

/// Besides its cost, a HEAD has no body, and so no reason for an error. But without it, rclone asks for no range.
RcloneCall cat_without_head(const Rclone& rclone, std::vector<std::string> names) {
    return {.arguments = {"cat", rclone.remote()},
            .names = std::move(names),
            .variables = {{"RCLONE_S3_NO_HEAD_OBJECT", "true"}}};
}

/// rclone puts nothing between two objects. So the output counts only if its length is the sum of the sizes.
bool split_output(const std::string& output, const ObjectSizes& objects, Downloads& into) {
    std::size_t total = 0;
    for (const auto size : objects | std::views::values) total += size;
    if (total != output.size()) return false;
    for (std::size_t at = 0; const auto& [name, size] : objects) {
        into[name] = std::make_shared<std::string>(output, at, size);
        at += size;
    }
    return true;
}

void download_in_turn(Rclone& rclone, ObjectSizes objects, Downloads& into);

/// An object has vanished or grown since the listing, and rclone does not say which.
void download_halves(Rclone& rclone, const ObjectSizes& objects, Downloads& into) {
    const auto middle = std::next(objects.begin(), std::ssize(objects) / 2);
    if (middle == objects.begin()) return;
    download_in_turn(rclone, {objects.begin(), middle}, into);
    download_in_turn(rclone, {middle, objects.end()}, into);
}

void download_in_turn(Rclone& rclone, ObjectSizes objects, Downloads& into) {
    for (Patience patience;;) {
        const auto names = objects | std::views::keys;
        const auto running = rclone.start(cat_without_head(rclone, {names.begin(), names.end()}));
        if (!running) return;
        std::string output;
        const auto outcome = (*running)->read(SIZE_MAX, output);
        if (outcome && output.empty())
            for (const auto& name : names) into[name] = std::make_shared<std::string>();
        if (outcome && !output.empty() && !split_output(output, objects, into)) download_halves(rclone, objects, into);
        if (outcome) return;

        ObjectSizes again;
        for (auto& [name, error] : diagnose_files((*running)->log(), rclone.encrypted())) {
            auto object = objects.extract(name);
            if (!object || error.cause == Cause::kUndecryptable) continue;
            if (error.may_pass()) again.insert(std::move(object));
            if (error.cause <= Cause::kForbidden) into[name] = std::unexpected(std::move(error));
        }
        if (!split_output(output, objects, into)) again.merge(objects);
        objects = std::move(again);
        if (objects.empty() || rclone.is_stopping() || !patience.outwaits({}, rclone)) return;
    }
}

}  // namespace

Diagnosed<void> Download::read(std::size_t count, std::string& into) {
    into.clear();
    bool arrives_intact = false;
    for (Patience patience;;) {
        const auto before = offset_;
        auto outcome = append(count - into.size(), into);
        if (outcome) return {};
        run_.reset();
        if (offset_ != before) patience = {};
        if (outcome.error().cause == Cause::kUndecryptable) {
            if (arrives_intact) return outcome;
            outcome = read_encrypted_bytes();
            arrives_intact = outcome.has_value();
        }
        if (!outcome && !patience.outwaits(outcome.error(), rclone_)) return outcome;
    }
}

Diagnosed<void> Download::append(std::size_t count, std::string& into) {
    if (offset_ == bytes_max_) return {};
    if (!run_) {
        auto call = cat_without_head(rclone_, {name_});
        if (offset_ > 0) call.arguments.push_back("--offset=" + std::to_string(offset_));
        if (bytes_max_) call.arguments.push_back("--count=" + std::to_string(*bytes_max_ - offset_));
        if (offset_ > 0 || bytes_max_) call.variables.clear();
        run_ = ZABD_TRY(rclone_.start(std::move(call)));
    }
    const auto had = into.size();
    auto outcome = run_->read(count, into);
    offset_ += into.size() - had;
    return outcome;
}

/// Up to well beyond the place of the error. It tells a download that is cut from one that cannot be decrypted.
Diagnosed<void> Download::read_encrypted_bytes() {
    const auto count = "--count=" + std::to_string(offset_ + offset_ / 1000 + 2 * Store::kHeadBytes);
    auto outcome = rclone_.run({{"cat", "--discard", count, rclone_.address().remote()}, {name_ + ".bin"}});
    if (outcome) return {};
    if (outcome.error().cause == Cause::kUndecryptable) outcome.error() = {Cause::kUnknown, "the download was cut"};
    return std::unexpected(std::move(outcome.error()));
}

Downloads download_all(const Rclone& rclone, const ObjectSizes& objects) {
    constexpr std::size_t kProcessesMax = 4, kObjectsPerProcessMin = 32;
    std::vector<ObjectSizes> shares(std::clamp(objects.size() / kObjectsPerProcessMin, std::size_t{1}, kProcessesMax));
    for (std::size_t at = 0; const auto& object : objects) shares[at++ * shares.size() / objects.size()].insert(object);
    std::vector<std::future<Downloads>> jobs;
    jobs.reserve(shares.size());
    for (auto& share : shares)
        jobs.push_back(std::async(std::launch::async, [own = rclone, &share]() mutable {
            Downloads downloads;
            download_in_turn(own, std::move(share), downloads);
            return downloads;
        }));
    Downloads all;
    for (auto& job : jobs) all.merge(job.get());
    return all;
}

Diagnosed<void> check_answers(Rclone& rclone) {
    const auto outcome = rclone.run(cat_without_head(rclone, {"zabd-probe"}));
    if (outcome || outcome.error().cause == Cause::kMissing) return {};
    return std::unexpected(outcome.error());
}

}  // namespace zabd::backup
