#include "programs/setup/programs.hpp"

#include "storage/backup/store/child_program.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdint>
#include <utility>

namespace zabd::setup {

Result<Finished> run_program(const Words& words, backup::Variables variables) {
    variables.try_emplace("PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin");
    Words arguments{"/usr/bin/env"};  // it searches that PATH, and not ours
    arguments.insert(arguments.end(), words.begin(), words.end());
    const auto program = ZABD_TRY(backup::ChildProgram::start(
        {.arguments = std::move(arguments), .variables = std::move(variables), .directory = "/", .has_output = true}));
    Finished finished;
    ZABD_TRY(program->read_up_to(SIZE_MAX, finished.output));
    finished.code = ZABD_TRY(program->wait());
    finished.messages = program->messages();
    return finished;
}

Result<Finished> run_checked(const Words& words, backup::Variables variables) {
    auto finished = run_program(words, std::move(variables));
    if (!finished || finished->code == 0) return finished;
    return failure(ErrorKind::kIo,
                   fmt::format("`{}` failed:\n{}{}", fmt::join(words, " "), finished->output, finished->messages));
}

Path own_program(const char* name) { return std::filesystem::read_symlink("/proc/self/exe").replace_filename(name); }

}  // namespace zabd::setup
