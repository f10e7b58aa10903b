#include "programs/zabctl/shell/tab_completion.hpp"

#include "client/as_value.hpp"
#include "programs/zabctl/command_line.hpp"
#include "programs/zabctl/shell/shell_words.hpp"
#include "programs/zabctl/zkcli_syntax.hpp"
#include "recipes/paths.hpp"

#include <algorithm>
#include <chrono>
#include <sstream>
#include <utility>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;
using namespace std::chrono_literals;

constexpr auto kCompletionTimeout = 1s;

std::vector<std::string> command_names() {
    std::vector<std::string> names;
    for (const auto& family : command_families()) {
        for (const auto& entry : family.commands) names.emplace_back(entry.name);
    }
    return names;
}

std::vector<std::string> flags_of(const CLI::App& parser) {
    std::vector<std::string> flags;
    for (const auto* option : parser.get_options()) {
        for (const auto& name : option->get_lnames()) flags.push_back("--" + name);
        for (const auto& name : option->get_snames()) flags.push_back("-" + name);
    }
    return flags;
}

bool takes(const CLI::App& parser, std::string_view type) {
    const auto options = parser.get_options();
    return std::any_of(options.begin(), options.end(), [&](const CLI::Option* option) {
        return option->get_positional() && option->get_type_name() == type;
    });
}

/// The words that the first argument may be, which its type lists: "{on,off}". Empty if it may be any word.
std::vector<std::string> first_choices_of(const CLI::App& parser) {
    const auto arguments = parser.get_options([](const CLI::Option* option) { return option->get_positional(); });
    const auto type = arguments.empty() ? std::string() : arguments.front()->get_type_name();
    if (!type.ends_with('}')) return {};
    std::istringstream list(type.substr(0, type.size() - 1).substr(type.find('{') + 1));
    std::vector<std::string> choices;
    for (std::string choice; std::getline(list, choice, ',');) choices.push_back(choice);
    return choices;
}

asio::awaitable<void> list_children(client::Client& client, std::string parent, std::vector<std::string>& paths) {
    const client::ReadOptions options;
    const auto [error, children] = co_await client.children(parent, options, client::kAsValue);
    for (const auto& name : children.names) paths.push_back(recipes::child_of(parent, name));
}

std::string parent_of(std::string_view path) {
    const auto slash = path.rfind('/');
    return std::string(slash == 0 ? "/" : path.substr(0, slash));
}

std::vector<std::string> siblings_of(EventLoop& loop, Context& context, std::string_view path) {
    std::vector<std::string> paths;
    auto* client = context.connected_client();
    if (!client) return paths;
    try {
        loop.complete_within(kCompletionTimeout, list_children(*client, parent_of(path), paths));
    } catch (const boost::system::system_error&) {  // timeout
        return {};
    }
    return paths;
}

asio::awaitable<void> count_children(client::Client& client, std::string path, std::int32_t& count) {
    const auto stat = co_await client.exists(path);
    if (stat) count = stat->num_children;
}

bool has_children(EventLoop& loop, Context& context, const std::string& path) {
    auto* client = context.connected_client();
    std::int32_t count = 0;
    try {
        if (client) loop.complete_within(kCompletionTimeout, count_children(*client, path, count));
    } catch (const boost::system::system_error&) {  // timeout, or an ACL
        return false;
    }
    return count > 0;
}

asio::awaitable<void> connect_and_list(Context& context, std::string parent, std::vector<std::string>& paths) {
    co_await list_children(*co_await context.client(), std::move(parent), paths);
}

/// The same without a connection yet, with the settings before the command.
std::vector<std::string> siblings_of(EventLoop& loop, const std::vector<std::string>& settings, std::string_view path) {
    std::vector<std::string> paths;
    try {
        Context context(loop.io().get_executor(),
                        CommandLine(CommandLine::Place::kProcess, {}).parse(settings).settings);
        loop.complete_within(kCompletionTimeout, connect_and_list(context, parent_of(path), paths));
        loop.complete_within(kCompletionTimeout, context.close());
    } catch (const std::exception&) {  // NOLINT(bugprone-empty-catch): no server, or a wrong setting
    }
    return paths;
}

std::vector<std::string> subcommands_of(const CLI::App& parser) {
    std::vector<std::string> names;
    for (const auto* command : parser.get_subcommands([](const CLI::App*) { return true; }))
        names.push_back(command->get_name());
    return names;
}

bool awaits_value(const CLI::App& parser, const std::string& flag) {
    const auto* option = flag.starts_with('-') ? parser.get_option_no_throw(flag) : nullptr;
    return option && option->get_items_expected_max() > 0;
}

/// The candidates are unsorted, and not yet filtered by the prefix `typed`.
std::optional<std::vector<std::string>> candidates_after(EventLoop& loop, const std::vector<std::string>& words,
                                                         std::string_view typed) {
    CommandLine parsers(CommandLine::Place::kProcess, Settings{});
    const auto at = command_index(words);
    const auto* parser = at < words.size() ? parsers.find(words[at]) : &parsers.parser();
    if (!parser || (!words.empty() && awaits_value(*parser, words.back()))) return std::nullopt;
    if (typed.starts_with('-')) return flags_of(*parser);
    if (at == words.size() || takes(*parser, kCommandType)) return subcommands_of(parsers.parser());
    if (auto choices = first_choices_of(*parser); !choices.empty() && at + 1 == words.size()) return choices;
    if (!takes(*parser, kPathType)) return std::nullopt;
    if (!typed.starts_with('/')) return {{"/"}};
    return siblings_of(loop, {words.begin(), words.begin() + static_cast<std::ptrdiff_t>(at)}, typed);
}

void keep_matching(std::vector<std::string>& words, const std::string& typed) {
    std::erase_if(words, [&](const std::string& word) { return !word.starts_with(typed); });
    std::sort(words.begin(), words.end());
}

}  // namespace

Candidates complete(EventLoop& loop, Context& context, std::string_view line) {
    const auto [words, last_at, open_quote] = split_words(line);
    const bool first = words.empty() || (words.size() == 1 && last_at < line.size());
    const auto typed = last_at < line.size() ? words.back() : std::string();

    Candidates candidates{.typed = typed.size(), .words = {}, .suffix = " ", .quoted = open_quote};
    if (first) {
        candidates.words = command_names();
    } else {
        CommandLine parsers(CommandLine::Place::kShell, context.settings);
        const auto* parser = parsers.find(words.front());
        if (typed.starts_with('/')) {
            candidates.words = siblings_of(loop, context, typed);
            candidates.suffix = "";  // no blank, so that the user can continue with a child
        } else if (parser && typed.starts_with('-')) {
            candidates.words = flags_of(*parser);
        } else if (parser && takes(*parser, kCommandType)) {
            candidates.words = command_names();
        } else if (parser && takes(*parser, kPathType)) {
            candidates.words = {"/"};
            candidates.suffix = "";
        } else if (parser && words.size() == (last_at < line.size() ? 2 : 1)) {
            candidates.words = first_choices_of(*parser);
        }
    }
    keep_matching(candidates.words, typed);
    if (typed.starts_with('/') && candidates.words.size() == 1 && has_children(loop, context, candidates.words.front()))
        candidates.suffix = "/";
    return candidates;
}

std::optional<std::vector<std::string>> complete(EventLoop& loop, std::vector<std::string> words) {
    if (words.empty()) words.emplace_back();
    const auto typed = std::move(words.back());
    words.pop_back();
    auto candidates = candidates_after(loop, words, typed);
    if (!candidates) return std::nullopt;
    keep_matching(*candidates, typed);
    // bash would print a direction mark as it is.
    std::erase_if(*candidates, [](const std::string& word) { return printable_prefix(word) != word; });
    return candidates;
}

}  // namespace zabd::zabctl
