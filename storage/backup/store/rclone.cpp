#include "storage/backup/store/rclone.hpp"

#include "base/text.hpp"
#include "storage/backup/store/remote_address.hpp"

#include <re2/re2.h>

#include <utility>

namespace zabd::backup {
namespace {

/// rclone repeats an error for each level that it passes. The last entry has it all.
std::string last_entry(std::string log) {
    constexpr std::size_t kHalfBytes = 200;  // what printable() shows
    RE2::Replace(&log, R"((?s)^.*\d{4}/\d\d/\d\d \d\d:\d\d:\d\d (?:[A-Z]+ ?: )?)", "");
    RE2::GlobalReplace(&log, R"((?i), (?:request|host) ?id: [^\s,]*)", "");
    RE2::GlobalReplace(&log, R"(\s+)", " ");
    if (log.size() <= kHalfBytes) return printable(log);
    return printable(log.substr(0, log.size() - kHalfBytes)) + printable(log.substr(log.size() - kHalfBytes));
}

}  // namespace

class Rclone::Output final : public storage::Input {
public:
    Output(Rclone& rclone, std::string subject, std::unique_ptr<ChildProgram> program)
        : rclone_(rclone), subject_(std::move(subject)), program_(std::move(program)) {}

    Result<std::size_t> read(std::span<char> into) override {
        constexpr int kNoDirectory = 3, kNoFile = 4;
        auto count = program_->read(into);
        if (count == into.size()) return count;
        const auto code = count ? program_->wait() : std::unexpected(count.error());
        if (code == 0) return count;
        if (!code) return rclone_.fail({ErrorKind::kIo, subject_ + ": rclone " + code.error().where});

        const auto said = last_entry(program_->messages());
        auto text = subject_ + ": rclone ended with code " + std::to_string(*code) + ": " + said;
        if (said.contains("NoCredentialProviders")) text += ". Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
        if (code == kNoDirectory && said.contains("ListJSON")) text += ". Check the name of the bucket, or create it";
        if (code == kNoDirectory || code == kNoFile) return failure(ErrorKind::kIo, text);
        // That is how rclone 1.60 reports a last block that it cannot decrypt, and also a download that was cut.
        const bool short_block = rclone_.remote_ == RemoteAddress::kEncrypted && said.ends_with("cat: unexpected EOF");
        if (short_block ||
            RE2::PartialMatch(said, "decrypted block|to be encrypted|not an encrypted file|truncated block header"))
            return failure(ErrorKind::kCorrupt,
                           subject_ + ": cannot be decrypted: it is corrupt, or has another password");
        return rclone_.fail({ErrorKind::kIo, std::move(text)});
    }

private:
    Rclone& rclone_;
    std::string subject_;
    std::unique_ptr<ChildProgram> program_;
};

Rclone::Rclone(const std::string& address, const StoreOptions& options)
    : stopping_(options.stopping), state_(prepare(address, options)) {}

Result<void> Rclone::prepare(const std::string& address, const StoreOptions& options) {
    const auto parsed = RemoteAddress::parse(address);
    if (!parsed) return failure(ErrorKind::kBadConfig, "the address of a store " + parsed.error().where);
    variables_ = ZABD_TRY(environment_with(options.environment_file));
    const auto remote = parsed->prepare(variables_);
    if (!remote) return failure(ErrorKind::kBadConfig, address + ": " + remote.error().where);
    remote_ = *remote;
    // With its defaults, rclone would take hours to report a store that hangs.
    variables_.insert({{"RCLONE_CONTIMEOUT", "10s"},
                       {"RCLONE_TIMEOUT", "30s"},
                       {"RCLONE_RETRIES", "1"},
                       {"RCLONE_LOW_LEVEL_RETRIES", "3"},
                       {"RCLONE_TRANSFERS", "16"},
                       {"RCLONE_CHECKERS", "16"},
                       {"RCLONE_BUFFER_SIZE", "0"}});
    for (const auto* name :
         {"RCLONE_PROGRESS", "RCLONE_QUIET", "RCLONE_VERBOSE", "RCLONE_LOG_LEVEL", "RCLONE_LOG_FILE", "RCLONE_DUMP"})
        variables_.erase(name);
    return {};
}

Result<std::unique_ptr<storage::Input>> Rclone::start(std::string subject, std::vector<std::string> arguments,
                                                      std::span<const std::string> names) {
    ZABD_TRY(check());
    if (remote_ == RemoteAddress::kEncrypted) ZABD_TRY(obscure_password(subject));
    if (!names.empty()) arguments.insert(arguments.end(), {"--no-traverse", "--files-from-raw=-"});
    std::string lines;
    for (const auto& name : names) lines += name + "\n";
    return spawn(std::move(subject), std::move(arguments), std::move(lines));
}

Result<void> Rclone::obscure_password(const std::string& subject) {
    thread_local std::string plain, obscured;  // an archiver opens its store for each file
    if (const auto& password = variables_[RemoteAddress::kPassword]; plain != password) {
        plain.clear();
        const auto output = ZABD_TRY(spawn(subject, {"obscure", "-"}, password + "\n"));
        ZABD_TRY(output->read_up_to(SIZE_MAX, obscured));
        plain = password;
    }
    variables_["RCLONE_CRYPT_PASSWORD"] = trimmed(obscured, "\n");
    return {};
}

Result<std::unique_ptr<storage::Input>> Rclone::spawn(std::string subject, std::vector<std::string> arguments,
                                                      std::string input) {
    arguments.insert(arguments.begin(), {"rclone", "--ask-password=false"});
    auto program = ChildProgram::start({std::move(arguments), variables_, {}, std::move(input), true, stopping_});
    if (program) return std::make_unique<Output>(*this, std::move(subject), std::move(*program));
    const auto& [code, why] = program.error();
    return fail({code, subject + ": rclone " +
                           (code == ErrorKind::kBadConfig ? "is not in PATH. Install it: apt install rclone" : why)});
}

Result<std::string> Rclone::run(std::string subject, std::vector<std::string> arguments,
                                std::span<const std::string> names) {
    const auto output = ZABD_TRY(start(std::move(subject), std::move(arguments), names));
    std::string text;
    ZABD_TRY(output->read_up_to(SIZE_MAX, text));
    return text;
}

std::unexpected<Error> Rclone::fail(Error error) {
    state_ = std::unexpected(error);
    return std::unexpected(std::move(error));
}

}  // namespace zabd::backup
