#include "programs/zabctl/output.hpp"

#include "base/token_text.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <utility>

namespace zabd::zabctl {
namespace {

/// Names of lock holders, ids of ACLs and messages may have bytes that are not UTF-8.
std::string dumped(const Json& value) { return value.dump(-1, ' ', false, Json::error_handler_t::replace); }

using namespace std::chrono_literals;

constexpr auto kRedrawn = 200ms;
constexpr const char* kWipe = "\r\x1b[K";

}  // namespace

bool prints_to_terminal() {
    static const bool kTerminal = ::isatty(STDOUT_FILENO) == 1;
    return kTerminal;
}

std::string one_line(std::string_view text) {
    return prints_to_terminal() ? line_for_terminal(text) : std::string(text);
}

std::string printed_json(const Json& value) {
    return prints_to_terminal() ? json_for_terminal(dumped(value)) : dumped(value);
}

bool Output::messages_to_terminal() const { return ::isatty(STDERR_FILENO) == 1; }

void Output::show(const Json& value, std::string_view text) const {
    raw(json_ ? printed_json(value) : text);
    raw("\n");
    std::fflush(stdout);
}

void Output::show(const Json& value) const {
    if (json_) show(value, {});
}

void Output::raw(std::string_view bytes) const {
    const auto text = prints_to_terminal() ? for_terminal(bytes) : std::string(bytes);
    std::fwrite(text.data(), 1, text.size(), stdout);
}

void Output::message(std::string_view text) const {
    const auto shown = without_tokens(text);
    const auto line = fmt::format("{}\n", messages_to_terminal() ? line_for_terminal(shown) : shown);
    std::fwrite(line.data(), 1, line.size(), stderr);  // fmt::print would throw if nobody reads
}

void Output::warning(std::string_view text) const { message(fmt::format("{}warning: {}", prefix(), text)); }

int Output::failure(const Failure& failure) const {
    if (zkcli_ && (call_ || failure.zkcli() != nullptr)) {
        const auto [words, code, to_stdout] = call_ ? call_->translate(failure) : *failure.zkcli();
        const auto text = without_tokens(words);
        if (to_stdout) show({}, text);
        if (!to_stdout) std::fprintf(stderr, "%s\n", (messages_to_terminal() ? for_terminal(text) : text).c_str());
        return code;
    }
    if (json_) {
        Json value{{"error", failure.what()}, {"exit_code", static_cast<int>(failure.code())}};
        if (line_ != 0) value["line"] = line_;
        message(messages_to_terminal() ? json_for_terminal(dumped(value)) : dumped(value));
    } else {
        message(prefix() + failure.what());
    }
    return failure.code();
}

std::string Output::prefix() const { return line_ == 0 ? "zabctl: " : fmt::format("zabctl: line {}: ", line_); }

std::string table_text(std::vector<std::vector<std::string>> rows) {
    std::vector<std::size_t> widths;
    for (auto& row : rows) {
        widths.resize(std::max(widths.size(), row.size()));
        for (std::size_t column = 0; column < row.size(); ++column) {
            row[column] = one_line(row[column]);
            if (column + 1 < row.size()) widths[column] = std::max(widths[column], row[column].size());
        }
    }
    std::string text;
    for (const auto& row : rows) {
        std::string line;
        for (std::size_t column = 0; column < row.size(); ++column) {
            line += fmt::format("{:<{}}", row[column], widths[column] + 2);
        }
        line.resize(line.find_last_not_of(' ') + 1);
        if (!text.empty()) text += '\n';
        text += line;
    }
    return text;
}

void ListOutput::add(const Json& value, std::string_view text) {
    if (output_.json()) {
        output_.raw(empty_ ? "[" : ",");
        output_.raw(printed_json(value));
    } else {
        output_.raw(text);
        output_.raw("\n");
    }
    empty_ = false;
}

void ListOutput::end() {
    if (output_.json()) output_.raw(empty_ ? "[]\n" : "]\n");
}

Progress::~Progress() { pause(); }

void Progress::pause() {
    if (std::exchange(drawn_, false)) std::fputs(kWipe, stderr);
    drawn_at_ = Clock::now() + 1s;
}

void Progress::set(std::uint64_t count, std::string what) {
    what_ = std::move(what);
    count_ = 0;
    add(count);
}

void Progress::add(std::uint64_t count) {
    count_ += count;
    const auto now = Clock::now();
    if (!shown_ || now - drawn_at_ < kRedrawn) return;
    drawn_at_ = now;
    drawn_ = true;
    fmt::print(stderr, "{}{} {}", kWipe, count_, what_);
    std::fflush(stderr);
}

}  // namespace zabd::zabctl
