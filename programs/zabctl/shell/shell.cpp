#include "programs/zabctl/shell/shell.hpp"

#include "base/token_text.hpp"
#include "programs/zabctl/runner.hpp"
#include "programs/zabctl/shell/line_source.hpp"
#include "programs/zabctl/shell/shell_words.hpp"
#include "programs/zabctl/shell/tab_completion.hpp"

#include <fmt/format.h>

#include <utility>

namespace zabd::zabctl {
namespace {

boost::asio::awaitable<void> await_session(Context& context) { co_await context.client(); }

/// The first "connected" event is not printed: it is interesting only after the connection was lost.
bool is_first_connection(const client::Event& event, bool connection_lost) {
    return event.type == client::EventType::kState && event.state == client::State::kConnected && !connection_lost;
}

}  // namespace

Shell::Shell(EventLoop& loop, Context& context)
    : loop_(loop),
      context_(context),
      source_(open_line_source(loop, [this](std::string_view line) { return complete(loop_, context_, line); })) {
    context_.shell = this;
}

Shell::~Shell() { context_.shell = nullptr; }

int Shell::run() {
    connect();
    while (!quit_) {
        if (next_line_.empty() && !interactive()) ++line_number_;
        auto line = next_line_.empty() ? source_->read(prompt()) : std::exchange(next_line_, {});
        if (!line) break;
        const auto begin = line->find_first_not_of(" \t\r");
        const bool comment = begin != std::string::npos && (*line)[begin] == '#';
        if (begin != std::string::npos && !comment) run_line(*line);
    }
    return source_->interactive() ? kOk : context_.exit_code;
}

void Shell::connect() {
    try {
        context_.connect(context_.settings.server);
        loop_.complete(await_session(context_));
    } catch (...) {  // the client keeps trying, so let the user continue
        static_cast<void>(context_.output.failure(failure_of(std::current_exception())));
    }
}

void Shell::run_line(const std::string& line) {
    // Do not write credentials to the history file.
    const bool secret = line.starts_with(' ') || line.find("addauth") != std::string::npos || has_token(line);
    if (!secret) source_->remember(line);
    history_.push_back(line);
    const auto words = split_command(line);
    const int previous_code = context_.exit_code;
    CommandLine command_line(CommandLine::Place::kShell, context_.settings);
    try {
        if (words.open_quote) throw Failure(kUsage, kOpenQuote);
        const auto invocation = command_line.parse(words.words);
        context_.output = command_line.output_for(words.words, line_number_);
        run_invocation(loop_, context_, invocation);
        if (quit_ && context_.output.zkcli()) context_.exit_code = previous_code;
    } catch (const Failure& failure) {
        context_.exit_code = command_line.output_for(words.words, line_number_).failure(failure);
    }
}

bool Shell::interactive() const { return source_->interactive(); }

void Shell::print_event(const client::Event& event) {
    const bool first_connection = is_first_connection(event, connection_lost_);
    if (event.type == client::EventType::kState) connection_lost_ = event.state != client::State::kConnected;
    if (first_connection || !prints_events_) return;
    if (context_.settings.json) {
        source_->print(printed_json(json_of(event)));
    } else if (context_.settings.zkcli) {
        source_->print("\nWATCHER::\n\n" + one_line(zkcli_text_of(event)));
    } else {
        source_->print("WATCHER: " + one_line(text_of(event)));
    }
}

std::string Shell::prompt() const {
    const auto* connected = context_.connected_client();
    const auto server = connected ? connected->server() + context_.chroot() : context_.settings.server;
    return fmt::format("[zabd: {}({}) {}] ", one_line(server), client::name_of(context_.state()), history_.size());
}

}  // namespace zabd::zabctl
