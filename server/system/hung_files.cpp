#include "server/system/hung_files.hpp"

#include "base/text.hpp"
#include "server/system/server_log.hpp"

#include <fmt/format.h>
#include <pthread.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <set>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>

namespace zabd::server {
namespace {

using HungCalls = std::span<const FileCall::Hung>;

constexpr std::chrono::milliseconds kHangWatchInterval{500};
constexpr std::chrono::seconds kCommandPatience{5};
constexpr std::chrono::seconds kStopPatience{15};  // for the requests in flight and the archive
constexpr std::string_view kFileKeyEndings[] = {"Dir", "directory", "File", "file", "location", "Path"};

std::string normal_text(const std::filesystem::path& path) {
    std::error_code ignored;
    auto text = std::filesystem::absolute(path, ignored).lexically_normal().string();
    if (text.ends_with('/')) text.pop_back();
    return text;
}

/// The dot is that of a temporary or rotated file.
bool belongs_to(std::string_view file, std::string_view place) {
    return file == place || (file.starts_with(place) && std::string_view("/.").contains(file[place.size()]));
}

/// The kernel gives a signal to the main thread even if that hangs in a call, and then no handler runs.
bool stop_signal_is_pending() {
    sigset_t pending;
    return ::sigpending(&pending) == 0 &&
           (::sigismember(&pending, SIGTERM) == 1 || ::sigismember(&pending, SIGINT) == 1);
}

void log_hang_changes(std::set<std::filesystem::path>& logged, HungCalls hung) {
    std::set<std::filesystem::path> now;
    for (const auto& call : hung) {
        if (now.insert(call.path).second && !logged.contains(call.path))
            log_warning("{} hangs: a call has not returned for {} s. Check its disk or share",
                        printable(call.path.string()), call.age.count());
    }
    for (const auto& path : logged)
        if (!now.contains(path)) log_info("{} answers again", printable(path.string()));
    logged = std::move(now);
}

[[noreturn]] void end_stuck_process(HungCalls hung) {
    log_error("this process ends without waiting longer for {}. Check its disk or share",
              hung.empty() ? "a file that hangs" : printable(hung.front().path.string()));
    std::this_thread::sleep_for(kHangWatchInterval);  // for the log's thread. Others still log, so it cannot be ended
    std::_Exit(EXIT_FAILURE);
}

}  // namespace

std::string key_of_file(const config::Config& config, const std::filesystem::path& file) {
    const auto whole = normal_text(file);
    std::string key = "a file of its configuration";
    std::size_t longest = 0;
    const auto consider = [&](const std::string& name, const std::filesystem::path& value) {
        if (value.empty()) return;
        const auto place = normal_text(value);
        if (place.size() <= longest || !belongs_to(whole, place)) return;
        longest = place.size();
        key = name;
    };
    consider("dataDir", config.data_dir);
    consider("dataLogDir", config.log_dir);
    consider("zoo.cfg", config.file);
    for (const auto& setting : config.settings) {
        const auto ends_with = [&](std::string_view ending) { return setting.key.ends_with(ending); };
        if (std::ranges::any_of(kFileKeyEndings, ends_with)) consider(setting.key, setting.value);
    }
    return key;
}

std::vector<std::string> hang_warnings(const config::Config& config) {
    std::vector<std::string> warnings;
    std::set<std::string> keys;
    for (const auto& call : FileCall::hung()) {
        if (const auto [key, is_new] = keys.insert(key_of_file(config, call.path)); is_new)
            warnings.push_back(
                fmt::format("{} has not answered for {} s. Check its disk or share", *key, call.age.count()));
    }
    return warnings;
}

HangWatch::HangWatch(IsStuck is_stuck, std::chrono::seconds patience) {
    FileCall::record_all();
    try {
        worker_.post([this, is_stuck = std::move(is_stuck), patience] { run(is_stuck, patience); });
    } catch (const std::system_error& error) {
        log_debug("no thread to watch for files that hang: {}", error.what());
    }
}

HangWatch::HangWatch() : HangWatch([](HungCalls) { return stop_signal_is_pending(); }, kStopPatience) {}

HangWatch HangWatch::of_command() {
    const auto is_stuck = [thread = std::this_thread::get_id()](HungCalls hung) {
        return std::ranges::any_of(hung, [&](const FileCall::Hung& call) {
            // The writer of a process substitution or of the standard input may be asking for a password.
            return call.thread == thread && !belongs_to(call.path.native(), "/dev/fd") && call.path != "/dev/stdin";
        });
    };
    return {is_stuck, kCommandPatience};
}

HangWatch HangWatch::of_server(const config::Config& config, std::function<bool()> stop_requested) {
    const auto holds_up = [&config, thread = std::this_thread::get_id()](const FileCall::Hung& call) {
        const auto key = key_of_file(config, call.path);
        return call.thread == thread || key == "dataDir" || key == "dataLogDir";
    };
    const auto is_stuck = [holds_up, stop_requested = std::move(stop_requested)](HungCalls hung) {
        return stop_signal_is_pending() || (std::ranges::any_of(hung, holds_up) && stop_requested());
    };
    return {is_stuck, kStopPatience};
}

void HangWatch::run(const IsStuck& is_stuck, std::chrono::seconds patience) {
    ::pthread_setname_np(::pthread_self(), "zabd-hangs");
    sigset_t all;
    ::sigfillset(&all);
    ::pthread_sigmask(SIG_SETMASK, &all, nullptr);  // sigpending() shows only blocked signals
    std::set<std::filesystem::path> logged;
    // Counts looks instead of reading the clock, so that a pause of the whole process uses up no patience.
    for (int stuck_looks = 0; worker_.sleep(kHangWatchInterval);) {
        const auto hung = FileCall::hung();
        log_hang_changes(logged, hung);
        stuck_looks = is_stuck(hung) ? stuck_looks + 1 : 0;
        if (stuck_looks * kHangWatchInterval > patience) end_stuck_process(hung);
    }
}

}  // namespace zabd::server
