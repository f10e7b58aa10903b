// Prints results to standard output and messages to standard error.
//
// - With JSON output, each call of show() prints one value on one line. A command calls it once, except for streams.
// - Whatever goes to a terminal is escaped here (terminal_text.hpp). A file or a pipe gets the bytes as they are.
#pragma once

#include "programs/zabctl/command_failure.hpp"
#include "programs/zabctl/reply_text.hpp"
#include "programs/zabctl/terminal_text.hpp"
#include "programs/zabctl/zkcli_dialect.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::zabctl {

class Output {
public:
    /// `line`: that of a script, which errors and warnings then name; 0: none.
    explicit Output(bool json, std::size_t line = 0) : json_(json), line_(line) {}
    /// Speaks as zkCli.sh from now on. nullopt: the command is unknown.
    void imitate_zkcli(std::optional<ZkCliCall> call) {
        zkcli_ = true;
        call_ = std::move(call);
    }

    [[nodiscard]] bool json() const { return json_; }
    [[nodiscard]] bool zkcli() const { return zkcli_; }
    /// Whether standard error is a terminal, on which progress may be shown.
    [[nodiscard]] bool messages_to_terminal() const;

    /// Prints the value with --json, otherwise the text and a newline.
    void show(const Json& value, std::string_view text) const;
    /// Prints the value with --json, otherwise nothing.
    void show(const Json& value) const;
    /// Prints the bytes without a newline.
    void raw(std::string_view bytes) const;
    /// Prints a hint or a warning of one line to standard error.
    void message(std::string_view text) const;
    void warning(std::string_view text) const;
    /// Prints the error, and returns the exit code; with --json as {"error": text, "exit_code": n}.
    [[nodiscard]] int failure(const Failure& failure) const;

private:
    [[nodiscard]] std::string prefix() const;

    bool json_;
    std::size_t line_;
    bool zkcli_ = false;
    std::optional<ZkCliCall> call_;
};

[[nodiscard]] bool prints_to_terminal();
/// Format a one-line text or a JSON value for standard output, with escapes if that is a terminal.
[[nodiscard]] std::string one_line(std::string_view text);
[[nodiscard]] std::string printed_json(const Json& value);

/// Aligns the columns. The first row is the heading. Applies one_line() to each cell.
[[nodiscard]] std::string table_text(std::vector<std::vector<std::string>> rows);

/// Prints a long list element by element: as a JSON array, or as lines.
class ListOutput {
public:
    explicit ListOutput(const Output& output) : output_(output) {}
    void add(const Json& value, std::string_view text);
    void end();
    [[nodiscard]] bool is_mid_line() const { return output_.json() && !empty_; }

private:
    const Output& output_;
    bool empty_ = true;
};

/// Shows the progress of a long command on one line that it overwrites. Silent unless standard error is a terminal.
class Progress {
public:
    /// `what` names what is counted, such as "nodes exported".
    Progress(const Output& output, std::string what) : shown_(output.messages_to_terminal()), what_(std::move(what)) {}
    /// Erases the line.
    ~Progress();
    Progress(const Progress&) = delete;
    Progress& operator=(const Progress&) = delete;

    void add(std::uint64_t count);
    /// For a command with several phases.
    void set(std::uint64_t count, std::string what);
    /// Erases the line for a while, to make way for other output.
    void pause();

private:
    using Clock = std::chrono::steady_clock;
    bool shown_;
    bool drawn_ = false;
    std::string what_;
    std::uint64_t count_ = 0;
    Clock::time_point drawn_at_{};
};

}  // namespace zabd::zabctl
