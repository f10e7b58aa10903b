#include "config/script_running.hpp"

#include "base/assert.hpp"
#include "base/system/descriptor.hpp"
#include "base/system/spawn_program.hpp"
#include "base/system/text_file.hpp"
#include "base/text.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <iomanip>
#include <iterator>
#include <sstream>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

namespace zabd::config {
namespace {

constexpr int kAnswerDescriptor = 3;
constexpr int kTraceDescriptor = 4;
constexpr std::size_t kAnswerBytesMax = 4 << 20;
constexpr std::chrono::milliseconds kShellPoll{2};
constexpr std::string_view kFatalMessages[] = {"Permission denied",
                                               "No such file or directory",
                                               "command not found",
                                               "syntax error",
                                               "unexpected EOF",
                                               "bad substitution",
                                               "not a valid identifier",
                                               "readonly variable",
                                               "a command in a subshell fails"};
constexpr std::string_view kReadingCommands[] = {".", "source", "'['", "[[", "test", "cat"};  // as bash traces them

// It reports on a copy of standard error, which a script's 2>/dev/null does not silence.
constexpr std::string_view kSubshellCheck = R"(
exec 19>&2
set -E
trap '((BASH_SUBSHELL == 0)) || echo "$BASH_SOURCE: line $LINENO: a command in a subshell fails" >&19' ERR)";

// Before each script, a name tells where the shell is. The values follow the last one.
constexpr std::string_view kSourcing = R"(
export LC_ALL=C
ZOOCFG=$1 ZOOCFGDIR=${1%/*} BASH_XTRACEFD=4 PS4='+ '
unset JAVA_OPTS
shift
for zabd_script; do
    printf '%s\0' "$zabd_script" >&3
    "$BASH" -n "$zabd_script" || exit
    set -x
    . "$zabd_script" start-foreground 3>&-
done
printf '%s\0' >&3)";

/// A file and not a pipe, so that no process that a script leaves behind can keep us waiting.
Descriptor file_in_memory() { return Descriptor(::memfd_create("zabd-scripts", MFD_CLOEXEC)); }

std::vector<std::string> items_in(const Descriptor& file, char end) {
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

struct ShellOutputs {
    Descriptor messages = file_in_memory();
    Descriptor answer = file_in_memory();
    Descriptor trace = file_in_memory();  // the last, so that no dup2() overwrites one that is still needed
};

Result<pid_t> start_bash(std::vector<std::string> arguments, const ShellOutputs& outputs) {
    const bool has_files = outputs.messages.valid() && outputs.answer.valid() && outputs.trace.valid();
    SpawnOptions options{.arguments = std::move(arguments),
                         .redirections = {{STDERR_FILENO, outputs.messages.get()},
                                          {kAnswerDescriptor, outputs.answer.get()},
                                          {kTraceDescriptor, outputs.trace.get()},
                                          {STDIN_FILENO, "/dev/null"},
                                          {STDOUT_FILENO, "/dev/null"}},
                         .close_from = kTraceDescriptor + 1};
    const auto process = has_files ? spawn_program(std::move(options)) : std::unexpected(EMFILE);
    if (process) return *process;
    return failure(ErrorKind::kBadConfig, fmt::format("bash cannot be started: {}", std::strerror(process.error())));
}

/// False: it was killed after that time.
bool await_bash(pid_t process, std::chrono::milliseconds time_max) {
    const auto deadline = std::chrono::steady_clock::now() + time_max;
    while (::waitpid(process, nullptr, WNOHANG) == 0) {
        if (std::chrono::steady_clock::now() > deadline) {
            ::kill(process, SIGKILL);
            ::waitpid(process, nullptr, 0);
            return false;
        }
        std::this_thread::sleep_for(kShellPoll);
    }
    return true;
}

/// "/etc/zabd/java.env: line 3: /etc/more: Permission denied". Empty: the message is harmless.
std::string fatal_part_of(const std::string& message) {
    const auto* serious =
        std::ranges::find_if(kFatalMessages, [&](std::string_view one) { return message.contains(one); });
    if (serious == std::end(kFatalMessages)) return {};
    std::string text;
    std::istringstream parts(message);
    for (std::string part; std::getline(parts >> std::ws, part, ':');)
        if ((part.starts_with('/') || part.starts_with("line ")) && !part.contains('=')) text += printable(part) + ": ";
    return text.append(*serious);
}

/// "/etc/more: Permission denied", of a line such as "++ . /etc/more". Empty: the command needs no such file.
std::string forbidden_file_in(const std::string& traced) {
    std::istringstream words(traced);
    std::string depth, word;
    words >> depth >> word;
    if (!depth.starts_with('+') || std::ranges::find(kReadingCommands, word) == std::end(kReadingCommands)) return {};
    std::error_code ignored;
    while (words >> word) {
        const bool forbidden = word.starts_with('/') && ::access(word.c_str(), R_OK) != 0 && errno == EACCES;
        if (forbidden && !std::filesystem::is_directory(word, ignored)) return printable(word) + ": Permission denied";
    }
    return {};
}

/// Empty: bash reads the file as it is meant.
std::string why_misread(const std::filesystem::path& script) {
    const auto bytes = read_bytes(script);
    const auto text = bytes ? plain_text(*bytes) : bytes;
    if (!text) return printable(script.string()) + " " + text.error().where;
    if (*text == *bytes) return {};
    return printable(script.string()) + " has CRLF line ends or a byte order mark. Convert it with dos2unix";
}

/// The same for the files of lines such as "++ . /etc/more" and "++ source '/etc/one more'".
std::string first_misread_in(const Descriptor& trace) {
    for (const auto& traced : items_in(trace, '\n')) {
        std::istringstream words(traced);
        std::string depth, command, file;
        words >> depth >> command >> std::quoted(file, '\'');
        std::error_code ignored;
        const bool sourced = depth.starts_with('+') && (command == "." || command == "source");
        if (!sourced || !std::filesystem::is_regular_file(file, ignored)) continue;
        if (auto why = why_misread(file); !why.empty()) return why;
    }
    return {};
}

/// Empty: all went well, as far as the outputs tell.
std::string first_error_in(const ShellOutputs& outputs) {
    for (const auto& message : items_in(outputs.messages, '\n'))
        if (auto serious = fatal_part_of(message); !serious.empty()) return serious;
    for (const auto& traced : items_in(outputs.trace, '\n'))
        if (auto forbidden = forbidden_file_in(traced); !forbidden.empty()) return forbidden;
    return {};
}

}  // namespace

Result<std::map<std::string, std::string>> run_scripts(const ScriptRun& run) {
    ZABD_ASSERT(!run.scripts.empty());
    const auto refuse = [&](const std::string& why) {
        return failure(ErrorKind::kBadConfig, fmt::format("the scripts in {} fail, so flags may be missing: {}",
                                                          printable(run.configuration.parent_path().string()), why));
    };
    for (const auto& script : run.scripts)
        if (const auto why = why_misread(script); !why.empty()) return refuse(why);
    auto program = std::string(run.checks_subshells ? kSubshellCheck : "").append(kSourcing);
    for (const auto* name : run.variables) program += fmt::format(R"( "${{{}-}}")", name);
    std::vector<std::string> arguments{"bash", "-c", program, "bash", run.configuration};
    arguments.insert(arguments.end(), run.scripts.begin(), run.scripts.end());

    const ShellOutputs outputs;
    const auto process = start_bash(std::move(arguments), outputs);
    if (!process) return refuse(process.error().where);
    const bool in_time = await_bash(*process, run.time_max);
    if (const auto why = first_misread_in(outputs.trace); !why.empty()) return refuse(why);
    if (const auto error = first_error_in(outputs); !error.empty())
        return refuse(error + ". Correct that, or remove the line");

    const auto items = items_in(outputs.answer, '\0');
    if (items.size() != run.scripts.size() + run.variables.size()) {
        const auto last = run.scripts[std::clamp<std::size_t>(items.size(), 1, run.scripts.size()) - 1].filename();
        return refuse(last.string() + (in_time ? " has ended the shell, by exit, exec or set -e"
                                               : fmt::format(" has not ended within {} ms", run.time_max.count())));
    }
    std::map<std::string, std::string> values;
    for (std::size_t i = 0; i < run.variables.size(); ++i) values[run.variables[i]] = items[run.scripts.size() + i];
    return values;
}

}  // namespace zabd::config
