#include "base/system/spawn_program.hpp"

#include "base/arguments.hpp"
#include "base/assert.hpp"

#include <fcntl.h>
#include <spawn.h>
#include <unistd.h>

#include <csignal>

namespace zabd {
namespace {

void add_file_actions(posix_spawn_file_actions_t& actions, const SpawnOptions& options) {
    for (const auto& [descriptor, to] : options.redirections) {
        const int flags = descriptor == STDIN_FILENO ? O_RDONLY : O_WRONLY | O_CREAT | O_APPEND;
        if (const auto* file = std::get_if<std::filesystem::path>(&to))
            ::posix_spawn_file_actions_addopen(&actions, descriptor, file->c_str(), flags, 0600);
        else
            ::posix_spawn_file_actions_adddup2(&actions, std::get<int>(to), descriptor);
    }
#if defined(__GLIBC__) && __GLIBC_MINOR__ >= 34
    if (options.close_from) ::posix_spawn_file_actions_addclosefrom_np(&actions, *options.close_from);
    if (!options.directory.empty()) ::posix_spawn_file_actions_addchdir_np(&actions, options.directory.c_str());
#else  // only zabd::testing is built with such a C library
    ZABD_ASSERT(!options.close_from && options.directory.empty());
#endif
}

void set_attributes(posix_spawnattr_t& attributes, const SpawnOptions& options) {
    sigset_t signals;
    ::sigemptyset(&signals);
    ::posix_spawnattr_setsigmask(&attributes, &signals);
    ::sigaddset(&signals, SIGPIPE);
    ::posix_spawnattr_setsigdefault(&attributes, &signals);
    const int flags = (options.resets_signals ? POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF : 0) |
                      (options.has_own_group ? POSIX_SPAWN_SETPGROUP : 0);
    ::posix_spawnattr_setflags(&attributes, static_cast<short>(flags));
}

}  // namespace

std::expected<pid_t, int> spawn_program(SpawnOptions options) {
    ZABD_ASSERT(!options.arguments.empty());
    const auto arguments = argument_pointers(options.arguments);
    const auto variables = options.environment ? argument_pointers(*options.environment) : std::vector<char*>();
    posix_spawn_file_actions_t actions;
    ::posix_spawn_file_actions_init(&actions);
    add_file_actions(actions, options);
    posix_spawnattr_t attributes;
    ::posix_spawnattr_init(&attributes);
    set_attributes(attributes, options);

    pid_t process = 0;
    const int error = ::posix_spawnp(&process, arguments.front(), &actions, &attributes, arguments.data(),
                                     options.environment ? variables.data() : environ);
    ::posix_spawnattr_destroy(&attributes);
    ::posix_spawn_file_actions_destroy(&actions);
    if (error != 0) return std::unexpected(error);
    return process;
}

}  // namespace zabd
