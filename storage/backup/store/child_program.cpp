#include "storage/backup/store/child_program.hpp"

#include "base/system/spawn_program.hpp"
#include "base/text.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <system_error>
#include <utility>

namespace zabd::backup {
namespace {

std::unexpected<Error> cannot_run(int error) {
    return failure(error == ENOENT ? ErrorKind::kBadConfig : ErrorKind::kIo,
                   "cannot be run: " + std::generic_category().message(error));
}

/// Returns the end for the program. Ours does not block.
Result<Descriptor> open_pipe(Descriptor& ours) {
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0) return cannot_run(errno);
    ours = Descriptor(ends[0]);
    ::fcntl(ours.get(), F_SETFL, O_NONBLOCK);
    return Descriptor(ends[1]);
}

/// Closes the pipe at its end.
std::size_t read_available(Descriptor& pipe, std::span<char> into) {
    const auto count = pipe.valid() ? ::read(pipe.get(), into.data(), into.size()) : 0;
    if (count == 0) pipe.close();
    return static_cast<std::size_t>(std::max<ssize_t>(count, 0));
}

}  // namespace

Result<std::unique_ptr<ChildProgram>> ChildProgram::start(ChildOptions options) {
    const Descriptor input(::memfd_create("input", MFD_CLOEXEC));
    const auto& bytes = options.input;
    if (!input.valid() || ::pwrite(input.get(), bytes.data(), bytes.size(), 0) != std::ssize(bytes))
        return cannot_run(errno);
    std::unique_ptr<ChildProgram> program(new ChildProgram(std::move(options)));
    const auto messages = ZABD_TRY(open_pipe(program->message_pipe_));
    const auto output = ZABD_TRY(program->options_.has_output ? open_pipe(program->output_pipe_) : Descriptor());
    const int error = program->spawn(input.get(), (output.valid() ? output : messages).get(), messages.get());
    if (error != 0) return cannot_run(error);
    return program;
}

int ChildProgram::spawn(int input, int output, int messages) {
    std::vector<std::string> variables;
    variables.reserve(options_.variables.size());
    for (const auto& [name, value] : options_.variables) variables.emplace_back(name).append("=").append(value);
    const auto process =
        spawn_program({.arguments = options_.arguments,
                       .environment = std::move(variables),
                       .redirections = {{STDIN_FILENO, input}, {STDOUT_FILENO, output}, {STDERR_FILENO, messages}},
                       .close_from = STDERR_FILENO + 1,
                       .directory = options_.directory,
                       .resets_signals = true,
                       .has_own_group = options_.stopping != nullptr});
    process_ = process.value_or(0);
    return process ? 0 : process.error();
}

ChildProgram::~ChildProgram() {
    if (process_ == 0) return;
    ::kill(options_.stopping != nullptr ? -process_ : process_, SIGKILL);
    while (::waitpid(process_, nullptr, 0) < 0 && errno == EINTR) continue;
}

Result<std::size_t> ChildProgram::read(std::span<char> into) {
    std::size_t done = 0;
    while (done < into.size() && output_pipe_.valid()) {
        ZABD_TRY(await_bytes());
        done += read_available(output_pipe_, into.subspan(done));
    }
    return done;
}

/// It does not wait for the end of the messages, because a daemon such as ssh's master may have inherited that pipe.
Result<int> ChildProgram::wait() {
    while (process_ != 0) {
        ZABD_TRY(await_bytes());
        int status = 0;
        const auto ended = ::waitpid(process_, &status, WNOHANG);
        if (ended == 0) continue;
        process_ = 0;
        code_ = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
        if (ended < 0) code_ = -1;
        read_messages();
    }
    return code_;
}

Result<void> ChildProgram::await_bytes() {
    constexpr int kStopCheckMs = 50;
    if ((options_.stopping != nullptr && *options_.stopping) || std::chrono::steady_clock::now() > deadline_)
        return failure(ErrorKind::kIo, "did not finish");
    std::array<pollfd, 2> pipes{{{output_pipe_.get(), POLLIN, 0}, {message_pipe_.get(), POLLIN, 0}}};
    ::poll(pipes.data(), pipes.size(), message_pipe_.valid() ? kStopCheckMs : 2);
    if (pipes[1].revents != 0) read_messages();
    return {};
}

void ChildProgram::read_messages() {
    constexpr std::size_t kKeptBytes = 64 << 10;  // much more than is shown, so that no secret there is cut
    std::string piece(kKeptBytes, '\0');
    messages_.append(piece, 0, read_available(message_pipe_, piece));
    messages_.erase(0, messages_.size() - std::min(messages_.size(), kKeptBytes));
}

std::string ChildProgram::messages() const {
    return std::string(trimmed(without_secrets(messages_, options_.variables), "\n"));
}

}  // namespace zabd::backup
