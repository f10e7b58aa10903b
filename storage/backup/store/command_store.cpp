// The store of open_command_store().
#include "base/text.hpp"
#include "storage/backup/store/child_program.hpp"
#include "storage/backup/store/open.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace zabd::backup {
namespace {

/// Debian 12's sh lacks pipefail. With xpg_echo, bash's echo works as it does there.
constexpr const char* kWithPipefail = R"((set -o pipefail) 2>/dev/null && exec /bin/sh -o pipefail -c "$0"
exec /bin/bash -O xpg_echo -o pipefail -c "$0")";

std::string with_file_name(std::string_view command, const std::string& name) {
    std::string text;
    for (std::size_t at = 0; at < command.size(); ++at) {
        const auto two = command.substr(at, 2);
        const bool file = two == "%p" || two == "%f";
        text += file ? std::string_view(name) : two.substr(0, 1);
        if (file || two == "%%") ++at;
    }
    return text;
}

class CommandStore final : public Store {
public:
    CommandStore(std::string command, StoreOptions options)
        : Store({.place = "zabd.archive.command", .staging = options.staging, .write_only = true}),
          command_(std::move(command)),
          options_(std::move(options)) {}

    Result<void> put(const std::string& name) override {
        constexpr std::size_t kShownBytes = 200;
        auto variables = ZABD_TRY(environment_with(options_.environment_file));
        std::vector<std::string> arguments{"/bin/sh", "-c"};
        if (command_.contains('|')) arguments.emplace_back(kWithPipefail);
        arguments.push_back(with_file_name(command_, name));
        // A command may hand the file to a daemon, whose progress we cannot see. One that polls always seems to progress.
        constexpr std::int64_t kUnseenBytesPerSecond = 1 << 20, kSlowestBytesPerSecond = 10 << 10;
        std::error_code error;
        const auto size = std::filesystem::file_size(options_.staging / name, error);
        const auto bytes = error ? 0 : static_cast<std::int64_t>(size);
        const auto quiet_max = std::chrono::minutes(2) + std::chrono::seconds(bytes / kUnseenBytesPerSecond);
        const auto total_max = std::chrono::hours(1) + std::chrono::seconds(bytes / kSlowestBytesPerSecond);
        const auto shell = ChildProgram::start({.arguments = std::move(arguments),
                                                .variables = std::move(variables),
                                                .directory = options_.staging,
                                                .stopping = options_.stopping,
                                                .quiet_max = quiet_max,
                                                .total_max = total_max});
        if (!shell) return failure(ErrorKind::kIo, traits().place + " " + shell.error().where);
        const auto code = (*shell)->wait();
        if (code == 0) return {};
        const auto how = code ? "ended with code " + std::to_string(*code) : code.error().where;
        const auto said = (*shell)->messages();
        return failure(ErrorKind::kIo, traits().place + " " + how + " for " + name + ": " +
                                           printable(said.substr(said.size() - std::min(said.size(), kShownBytes))));
    }

private:
    std::string command_;
    StoreOptions options_;
};

}  // namespace

std::unique_ptr<Store> open_command_store(std::string command, StoreOptions options) {
    return std::make_unique<CommandStore>(std::move(command), std::move(options));
}

}  // namespace zabd::backup
