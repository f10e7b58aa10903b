#include "server/config/script_running.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "net/descriptor.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <sstream>
#include <string_view>
#include <vector>

namespace zabd::server {
namespace {

constexpr int kAnswerDescriptor = 3;
constexpr std::size_t kAnswerBytesMax = 4 << 20;
constexpr std::string_view kGraveMessages[] = {"Permission denied", "No such file or directory", "command not found",
                                               "syntax error", "unexpected EOF"};

// Before each script, a name tells where the shell is. The values follow the last one.
constexpr std::string_view kSourcing = R"(
export LC_ALL=C ZOOCFGDIR=${1%/*}
unset JAVA_OPTS
for zabd_script; do
    printf '%s\0' "$zabd_script" >&3
    "$BASH" -n "$zabd_script" || exit
    . "$zabd_script" 3>&-
done
printf '%s\0' >&3)";

/// A file and not a pipe, so that no process that a script leaves behind can keep us waiting.
net::Descriptor file_in_memory() { return net::Descriptor(::memfd_create("zabd-scripts", MFD_CLOEXEC)); }

std::vector<std::string> items_in(const net::Descriptor& file, char end) {
    std::string text;
    std::array<char, 4096> part{};
    while (text.size() < kAnswerBytesMax) {
        const auto size = ::pread(file.get(), part.data(), part.size(), static_cast<off_t>(text.size()));
        if (size <= 0) break;
        text.append(part.data(), static_cast<std::size_t>(size));
    }
    std::vector<std::string> items;
    std::istringstream stream(text);
    for (std::string item; std::getline(stream, item, end);) items.push_back(item);
    return items;
}

/// Returns 0 or the value of errno.
int run_bash(std::vector<std::string> arguments, int answer, int messages) {
    std::vector<char*> pointers;
    pointers.reserve(arguments.size() + 1);
    for (auto& argument : arguments) pointers.push_back(argument.data());
    pointers.push_back(nullptr);

    posix_spawn_file_actions_t actions;
    ::posix_spawn_file_actions_init(&actions);
    ::posix_spawn_file_actions_adddup2(&actions, messages, STDERR_FILENO);
    ::posix_spawn_file_actions_adddup2(&actions, answer, kAnswerDescriptor);
    ::posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    ::posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
    ::posix_spawn_file_actions_addclosefrom_np(&actions, kAnswerDescriptor + 1);
    pid_t process = 0;
    const int error = ::posix_spawnp(&process, pointers.front(), &actions, nullptr, pointers.data(), environ);
    ::posix_spawn_file_actions_destroy(&actions);
    while (error == 0 && ::waitpid(process, nullptr, 0) < 0 && errno == EINTR) continue;
    return error;
}

bool is_grave(const std::string& message) {
    return std::ranges::any_of(kGraveMessages, [&](std::string_view grave) { return message.contains(grave); });
}

}  // namespace

Result<std::map<std::string, std::string>> run_scripts(std::span<const std::filesystem::path> scripts,
                                                       std::span<const char* const> names) {
    ZABD_ASSERT(!scripts.empty());
    const auto refuse = [](const std::string& text) { return failure(ErrorKind::kBadConfig, text); };
    std::string program(kSourcing);
    for (const auto* name : names) program += fmt::format(R"( "${{{}-}}")", name);
    std::vector<std::string> arguments{"bash", "-c", program, "bash"};
    arguments.insert(arguments.end(), scripts.begin(), scripts.end());

    const auto answer = file_in_memory(), messages = file_in_memory();
    if (const int error =
            answer.valid() && messages.valid() ? run_bash(arguments, answer.get(), messages.get()) : errno)
        return refuse(
            fmt::format("{}: bash cannot be started for it: {}", scripts.front().string(), std::strerror(error)));

    const auto items = items_in(answer, '\0');
    const auto said = items_in(messages, '\n');
    if (const auto grave = std::ranges::find_if(said, is_grave); grave != said.end()) {
        return refuse(fmt::format("the scripts in {} fail, so flags may be missing: {}. Correct or remove that line",
                                  scripts.front().parent_path().string(), printable(*grave)));
    }
    if (items.size() != scripts.size() + names.size()) {
        const auto& last = scripts[std::clamp<std::size_t>(items.size(), 1, scripts.size()) - 1];
        return refuse(last.string() + ": has ended the shell, so its flags are not known. Remove the exit");
    }
    std::map<std::string, std::string> values;
    for (std::size_t i = 0; i < names.size(); ++i) values[names[i]] = items[scripts.size() + i];
    return values;
}

}  // namespace zabd::server
