// The interactive shell: reads lines, runs each line as a command, and prints watch events as they arrive.
//
// There is no background thread. Reading a key, running a command and completing a word all run the event loop while
// they wait, so pings are sent and events arrive while the user types.
#pragma once

#include "client/types.hpp"
#include "programs/zabctl/context.hpp"
#include "programs/zabctl/event_loop.hpp"

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace zabd::zabctl {

class LineSource;

class Shell {
public:
    Shell(EventLoop& loop, Context& context);
    ~Shell();
    Shell(const Shell&) = delete;
    Shell& operator=(const Shell&) = delete;

    /// Runs until `quit` or the end of the input. Returns 0 on a terminal, otherwise the last command's exit code.
    int run();

    // --- for commands ---

    [[nodiscard]] bool interactive() const;
    void print_event(const client::Event& event);
    void set_prints_events(bool on) { prints_events_ = on; }
    [[nodiscard]] bool prints_events() const { return prints_events_; }
    void quit() { quit_ = true; }
    [[nodiscard]] const std::vector<std::string>& history() const { return history_; }
    /// Runs the line after the current command.
    void redo(std::string line) { next_line_ = std::move(line); }

private:
    void connect();
    void run_line(const std::string& line);
    [[nodiscard]] std::string prompt() const;

    EventLoop& loop_;
    Context& context_;
    std::unique_ptr<LineSource> source_;
    std::vector<std::string> history_;  // lines of this shell, not of earlier ones
    std::string next_line_;
    std::size_t line_number_ = 0;  // in a script
    bool prints_events_ = true;
    bool connection_lost_ = false;  // according to the last state event
    bool quit_ = false;
};

}  // namespace zabd::zabctl
