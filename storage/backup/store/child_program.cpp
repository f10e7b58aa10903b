#include "storage/backup/store/child_program.hpp"

#include "base/system/spawn_program.hpp"
#include "base/text.hpp"
#include "storage/backup/store/group_work.hpp"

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
    program->lifeline_ = ZABD_TRY(open_pipe(program->lifeline_end_));
    const int error = program->spawn(input.get(), (output.valid() ? output : messages).get(), messages.get());
    if (error != 0) return cannot_run(error);
    return program;
}

int ChildProgram::spawn(int input, int output, int messages) {
    std::vector<std::string> variables;
    variables.reserve(options_.variables.size());
    for (const auto& [name, value] : options_.variables) variables.emplace_back(name).append("=").append(value);
    constexpr int kLifeline = STDERR_FILENO + 1;
    const auto process = spawn_program({.arguments = options_.arguments,
                                        .environment = std::move(variables),
                                        .redirections = {{STDIN_FILENO, input},
                                                         {STDOUT_FILENO, output},
                                                         {STDERR_FILENO, messages},
                                                         {kLifeline, lifeline_end_.get()}},
                                        .close_from = kLifeline + 1,
                                        .directory = options_.directory,
                                        .resets_signals = true,
                                        .has_own_group = true});
    if (!process) return process.error();
    process_ = *process;
    // However this process ends, the kernel closes the lifeline, and then signals the owner of its other end.
    ::fcntl(lifeline_end_.get(), F_SETSIG, SIGKILL);
    ::fcntl(lifeline_end_.get(), F_SETOWN, -process_);
    ::fcntl(lifeline_end_.get(), F_SETFL, O_ASYNC);
    return 0;
}

ChildProgram::~ChildProgram() {
    if (lifeline_end_.valid()) ::fcntl(lifeline_end_.get(), F_SETFL, 0);  // one that has ended may leave a daemon
    if (process_ == 0) return;
    ::kill(-process_, SIGKILL);
    while (::waitpid(process_, nullptr, 0) < 0 && errno == EINTR) continue;
}

Result<std::size_t> ChildProgram::read(std::span<char> into) {
    std::size_t done = 0;
    while (done < into.size() && output_pipe_.valid()) done += ZABD_TRY(read_some(into.subspan(done)));
    return done;
}

Result<std::size_t> ChildProgram::read_some(std::span<char> into) {
    progress_at_ = Clock::now();  // until now, it may have waited for us
    while (output_pipe_.valid()) {
        ZABD_TRY(await_bytes());
        if (const auto count = read_available(output_pipe_, into); count > 0) return count;
    }
    return 0;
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
    if (options_.stopping != nullptr && *options_.stopping) return failure(ErrorKind::kIo, "was stopped");
    if (is_hopeless_) return failure(ErrorKind::kIo, "keeps failing");
    std::array<pollfd, 2> pipes{{{output_pipe_.get(), POLLIN, 0}, {message_pipe_.get(), POLLIN, 0}}};
    ::poll(pipes.data(), pipes.size(), message_pipe_.valid() ? kStopCheckMs : 2);
    if (pipes[1].revents != 0) read_messages();
    return pipes[0].revents != 0 ? Result<void>() : check_progress();
}

/// A program whose work cannot be seen, such as sudo, gets an hour.
Result<void> ChildProgram::check_progress() {
    constexpr std::int64_t kIdleWorkMax = 4096;  // timers and keep-alives
    constexpr int kSamples = 8;
    const auto now = Clock::now();
    if (options_.total_max && now - started_at_ > *options_.total_max) return failure(ErrorKind::kIo, "did not finish");
    if ((now - sampled_at_) * kSamples < options_.quiet_max) return {};
    sampled_at_ = now;
    const auto work = work_of_group(process_);
    if (work && (!work_ || std::abs(*work - *work_) > kIdleWorkMax)) {
        work_ = work;
        progress_at_ = now;
    }
    const auto limit =
        work ? options_.quiet_max : std::max<std::chrono::seconds>(options_.quiet_max, std::chrono::hours(1));
    if (now - progress_at_ <= limit) return {};
    return failure(ErrorKind::kIo, "made no progress for " + std::to_string(limit.count()) + " s");
}

void ChildProgram::read_messages() {
    constexpr std::size_t kPieceBytes = 64 << 10;
    constexpr std::size_t kKeptBytes = 4 << 20;  // enough for an error about each of some thousand files
    std::string piece(kPieceBytes, '\0');
    piece.resize(read_available(message_pipe_, piece));
    if (options_.is_hopeless && options_.is_hopeless(piece)) is_hopeless_ = true;
    messages_ += piece;
    if (messages_.size() > 2 * kKeptBytes) messages_.erase(0, messages_.size() - kKeptBytes);
}

std::string ChildProgram::messages() const {
    return std::string(trimmed(without_secrets(messages_, options_.variables), "\n"));
}

}  // namespace zabd::backup
