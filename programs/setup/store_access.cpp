#include "programs/setup/store_access.hpp"

#include "programs/setup/programs.hpp"
#include "programs/setup/service.hpp"
#include "storage/backup/listing.hpp"
#include "storage/backup/store/open.hpp"

#include <fmt/format.h>

#include <atomic>
#include <chrono>
#include <cstdlib>
#include <future>
#include <utility>

namespace zabd::setup {
namespace {

Result<std::string> act_on_store(const StoreTask& task, const std::atomic<bool>* stopping) {
    const backup::StoreOptions options{.environment_file = task.environment_file, .stopping = stopping};
    if (task.action == StoreTask::kFindFiles) {
        auto names = ZABD_TRY(backup::open_store(task.place, options)->list());
        const auto files = backup::Listing::of(std::move(names)).files;
        return files.empty() ? "" : files.begin()->second;
    }
    ZABD_TRY(task.action == StoreTask::kProve ? backup::prove_store(task.place, options)
                                              : backup::check_rclone(task.place, options));
    return "";
}

Words store_command(const StoreTask& task) {
    Words words{own_program("zabd"), kStoreCommand, task.action, task.place,
                fmt::format("--seconds={}", task.seconds_max)};
    if (!task.environment_file.empty())
        words.push_back("--environment-file=" + std::filesystem::absolute(task.environment_file).string());
    return words;
}

Result<std::string> answer_of(const Words& words, backup::Variables variables = {}) {
    auto finished = ZABD_TRY(run_program(words, std::move(variables)));
    if (finished.code == 0) return std::move(finished.output);
    return failure(ErrorKind::kIo, finished.output.empty() ? finished.messages : finished.output);
}

}  // namespace

Result<std::string> perform(const StoreTask& task) {
    if (task.seconds_max == 0) return act_on_store(task, nullptr);
    std::atomic<bool> stopping = false;
    auto job = std::async(std::launch::async, [&] { return act_on_store(task, &stopping); });
    if (job.wait_for(std::chrono::seconds(task.seconds_max)) == std::future_status::ready) return job.get();
    stopping = true;
    auto outcome = job.get();
    if (!outcome) outcome.error().where.insert(0, fmt::format("gave up after {} s: ", task.seconds_max));
    return outcome;
}

Result<std::string> perform_as_service(const StoreTask& task) { return answer_of(as_service(store_command(task))); }

Result<std::string> perform_elsewhere(const StoreTask& task) {
    backup::Variables variables{{"HOME", "/dev/null"}, {"AWS_EC2_METADATA_DISABLED", "true"}};
    if (const char* path = std::getenv("PATH")) variables["PATH"] = path;
    return answer_of(store_command(task), std::move(variables));
}

}  // namespace zabd::setup
