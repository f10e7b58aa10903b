#include "storage/backup/store/rclone.hpp"

#include "base/text.hpp"

#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <climits>
#include <thread>
#include <utility>

namespace zabd::backup {
namespace {

/// rclone's timeout ends one request, but not a deadlock, such as that of 1.60 after errors with --files-from.
std::chrono::seconds quiet_max_for(const std::string& timeout) {
    constexpr std::chrono::seconds kGrace{10};
    int count = 0;
    std::string unit;
    if (!RE2::FullMatch(timeout, R"(([1-9]\d{0,5})(ms|s|m))", &count, &unit)) return std::chrono::hours(1);
    return kGrace + std::chrono::seconds(unit == "ms" ? count / 1000 : unit == "m" ? count * 60 : count);
}

/// `rclone cat` goes on with the next file after each error, which would take hours in a store that is down.
std::function<bool(std::string_view)> after_many_errors(bool encrypted) {
    constexpr int kErrorsMax = 4;
    return [encrypted, errors = 0](std::string_view log) mutable {
        for (const auto& [name, error] : diagnose_files(log, encrypted))
            if (error.cause >= Cause::kUnknown) ++errors;
        return errors >= kErrorsMax;
    };
}

}  // namespace

Diagnosed<void> Rclone::Run::read(std::size_t count, std::string& into) {
    constexpr std::size_t kPieceBytes = 64 << 10;
    Result<std::size_t> got = 1;
    while (count > 0 && got.value_or(0) > 0) {
        const auto had = into.size();
        into.resize(had + std::min(count, kPieceBytes));
        got = program_->read_some(std::span(into).subspan(had));
        into.resize(had + got.value_or(0));
        count -= got.value_or(0);
    }
    if (count == 0) return {};
    const auto code = got ? program_->wait() : std::unexpected(got.error());
    if (code == 0) return {};
    if (rclone_.is_stopping()) return std::unexpected(Diagnosis{Cause::kStopped, "rclone was stopped"});

    auto found = diagnose(log(), rclone_.encrypted());
    if (code && found.cause != Cause::kUnknown) return std::unexpected(std::move(found));
    const auto how = code ? "ended with code " + std::to_string(*code) : code.error().where;
    const auto said = found.text.empty() ? ". Check the network, and the store's state" : ": " + found.text;
    return std::unexpected(Diagnosis{Cause::kUnknown, "rclone " + how + said});
}

Result<Rclone> Rclone::open(const std::string& address, const StoreOptions& options) {
    const auto parsed = RemoteAddress::parse(address);
    if (!parsed) return failure(ErrorKind::kBadConfig, "the address of a store " + parsed.error().where);
    Rclone rclone;
    rclone.address_ = *parsed;
    rclone.stopping_ = options.stopping;
    rclone.needs_obscuring_ = parsed->encrypted();
    auto& variables = rclone.variables_;
    variables = ZABD_TRY(environment_with(options.environment_file));
    if (const auto prepared = parsed->prepare(variables); !prepared)
        return failure(ErrorKind::kBadConfig, address + ": " + prepared.error().where);
    // With its defaults, rclone would take hours to report a store that hangs.
    variables.insert({{"RCLONE_CONTIMEOUT", "10s"},
                      {"RCLONE_TIMEOUT", "30s"},
                      {"RCLONE_RETRIES", "1"},
                      {"RCLONE_LOW_LEVEL_RETRIES", "3"},
                      {"RCLONE_CHECKERS", "16"},
                      {"RCLONE_BUFFER_SIZE", "0"}});
    // These would change what we parse.
    for (const std::string name : {"PROGRESS", "QUIET", "VERBOSE", "LOG_LEVEL", "LOG_FILE", "LOG_FORMAT",
                                   "USE_JSON_LOG", "SYSLOG", "DUMP", "SEPARATOR"})
        variables.erase("RCLONE_" + name);
    variables.erase("JOURNAL_STREAM");
    variables["TZ"] = "UTC";
    return rclone;
}

std::string Rclone::value_of(const std::string& variable) const {
    const auto found = variables_.find(variable);
    return found != variables_.end() ? found->second : "";
}

Diagnosed<std::unique_ptr<Rclone::Run>> Rclone::start(RcloneCall call) {
    if (needs_obscuring_) ZABD_TRY(obscure_password());
    if (!call.names.empty()) call.arguments.insert(call.arguments.end(), {"--no-traverse", "--files-from-raw=-"});
    for (const auto& name : call.names) call.input.append(name).append("\n");
    return spawn(std::move(call));
}

Diagnosed<std::string> Rclone::run(RcloneCall call) {
    const auto running = ZABD_TRY(start(std::move(call)));
    std::string output;
    ZABD_TRY(running->read(SIZE_MAX, output));
    return output;
}

Diagnosed<int> Rclone::minor_version() {
    const auto running = ZABD_TRY(spawn({{"version"}}));
    std::string output;
    ZABD_TRY(running->read(SIZE_MAX, output));
    int minor = 0;
    return RE2::PartialMatch(output, R"(^rclone v1\.(\d+))", &minor) ? minor : INT_MAX;
}

Diagnosed<void> Rclone::obscure_password() {
    thread_local std::string plain, obscured;  // an archiver opens its store for each file
    if (const auto& password = variables_[RemoteAddress::kPassword]; plain != password) {
        plain.clear();
        obscured.clear();
        const auto running = ZABD_TRY(spawn({.arguments = {"obscure", "-"}, .input = password + "\n"}));
        ZABD_TRY(running->read(SIZE_MAX, obscured));
        plain = password;
    }
    variables_["RCLONE_CRYPT_PASSWORD"] = trimmed(obscured, "\n");
    needs_obscuring_ = false;
    return {};
}

Diagnosed<std::unique_ptr<Rclone::Run>> Rclone::spawn(RcloneCall call) {
    call.arguments.insert(call.arguments.begin(), {"rclone", "--ask-password=false"});
    call.variables.insert(variables_.begin(), variables_.end());
    auto program = ChildProgram::start({.arguments = std::move(call.arguments),
                                        .variables = std::move(call.variables),
                                        .input = std::move(call.input),
                                        .has_output = true,
                                        .stopping = stopping_,
                                        .quiet_max = quiet_max_for(variables_["RCLONE_TIMEOUT"]),
                                        .is_hopeless = after_many_errors(encrypted())});
    if (program) return std::make_unique<Run>(*this, std::move(*program));
    if (program.error().code == ErrorKind::kBadConfig)
        return std::unexpected(Diagnosis{Cause::kSetup, "rclone is not in PATH. Install it: apt install rclone"});
    return std::unexpected(Diagnosis{Cause::kStore, "rclone " + program.error().where});
}

bool Patience::outwaits(const Diagnosis& failure, const Rclone& rclone) {
    using namespace std::chrono_literals;
    constexpr std::array kPauses{250ms, 750ms, 2000ms};
    const auto now = std::chrono::steady_clock::now();
    const bool has_hung = now - attempt_began_ > 10s;
    if (!failure.may_pass() || retries_ == kPauses.size() || (has_hung && retries_ > 0)) return false;
    attempt_began_ = now + kPauses[retries_++];
    while (std::chrono::steady_clock::now() < attempt_began_ && !rclone.is_stopping())
        std::this_thread::sleep_for(25ms);
    return true;  // also when stopping, so that the next attempt reports that
}

}  // namespace zabd::backup
