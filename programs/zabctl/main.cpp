#include "base/token_text.hpp"
#include "programs/zabctl/command_line.hpp"
#include "programs/zabctl/event_loop.hpp"
#include "programs/zabctl/job/job_signals.hpp"
#include "programs/zabctl/runner.hpp"
#include "programs/zabctl/shell/shell.hpp"
#include "programs/zabctl/shell/tab_completion.hpp"

#include <algorithm>
#include <clocale>
#include <cstddef>
#include <cstdio>
#include <filesystem>
#include <string>
#include <vector>

namespace zabd::zabctl {
namespace {

/// For bash_completion: zabctl --complete -- WORD... Fails if none of what zabctl knows is expected there.
constexpr auto kComplete = "--complete";

int print_completions(const std::vector<std::string>& words) {
    EventLoop loop;
    const auto candidates =
        complete(loop, {words.begin() + std::min<std::ptrdiff_t>(2, std::ssize(words)), words.end()});
    if (!candidates) return kFailed;
    for (const auto& candidate : *candidates) std::puts(candidate.c_str());
    return kOk;
}

/// Every user of the machine can read a process's arguments. What follows "--" is another program's.
void hide_credentials(const std::vector<std::string>& words, char** arguments) {
    for (std::size_t i = 0; i < words.size() && words[i] != "--"; ++i) {
        const bool secret = words[i].starts_with("--auth=") || (i >= 1 && words[i - 1] == "--auth") ||
                            (i >= 2 && words[i - 2] == "addauth") || has_token(words[i]);
        if (secret) std::fill_n(arguments[i], words[i].size(), '*');
    }
}

int run_program(CommandLine& command_line, const std::vector<std::string>& words) {
    if (!words.empty() && words.front() == kComplete) return print_completions(words);
    const auto invocation = command_line.parse(words);
    EventLoop loop;
    Context context(loop.io().get_executor(), invocation.settings);
    context.output = command_line.output_for(words);
    const bool wants_shell = !invocation.command && invocation.answer.empty();
    const int code = wants_shell ? Shell(loop, context).run() : run_invocation(loop, context, invocation);
    loop.complete(context.close());
    if (code == kInterrupted) JobSignals::repeat_ctrl_c();
    return code;
}

}  // namespace
}  // namespace zabd::zabctl

// The report of a failure throws only when memory is exhausted, and then the process may end.
int main(int argument_count, char** arguments) {  // NOLINT(bugprone-exception-escape)
    using namespace zabd::zabctl;
    std::setlocale(LC_ALL, "");  // the terminal's encoding, for the line editor
    const std::vector<std::string> words(arguments + 1, arguments + argument_count);
    hide_credentials(words, arguments + 1);
    Settings defaults;
    defaults.zkcli = std::filesystem::path(arguments[0]).stem() == "zkCli";
    CommandLine command_line(CommandLine::Place::kProcess, defaults);
    try {
        return run_program(command_line, words);
    } catch (...) {
        return command_line.output_for(words).failure(failure_of(std::current_exception()));
    }
}
