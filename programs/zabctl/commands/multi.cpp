// `multi create /a x ; set /b y -v 3 ; delete /c ; check /d -v 1`: applies all operations atomically, or none.
//
// On the command line, all operations may be one quoted argument. In a file, each line is an operation, too.
#include "client/as_value.hpp"
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/commands/operations.hpp"
#include "programs/zabctl/input.hpp"
#include "programs/zabctl/shell/shell_words.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;

struct Part {
    std::string name;
    std::function<std::string(const std::string& created)> result_text;
    std::function<Failure(const boost::system::error_code&)> explain;
    std::string place{};  // "line 3: " in a file
};

template <class Operation>
Part add_as(const Context& context, client::Multi& multi, std::vector<std::string> words) {
    CLI::App parser;
    Operation operation;
    operation.declare(parser);
    const auto name = words.front();
    try {
        parser.parse(std::vector<std::string>(words.rbegin(), std::prev(words.rend())));
    } catch (const CLI::ParseError& error) {
        throw Failure(kUsage, fmt::format("multi: {}: {}", name, error.what()));
    }
    auto whole_path = operation.path;
    if constexpr (std::is_same_v<Operation, CreateOperation>) whole_path += operation.sequential ? "0" : "";
    if (!znode::valid_path(whole_path)) throw operation.explain(make_error_code(client::Errc::kBadArguments));
    operation.add_to(multi, context);
    return {name, [operation](const std::string& created) { return operation.result_text(created); },
            [operation](const auto& error) { return operation.explain(error); }};
}

Part add(const Context& context, client::Multi& multi, std::vector<std::string> words) {
    using Add = Part (*)(const Context&, client::Multi&, std::vector<std::string>);
    static const std::vector<std::pair<std::string, Add>> kOperations{{"create", add_as<CreateOperation>},
                                                                      {"set", add_as<SetOperation>},
                                                                      {"delete", add_as<DeleteOperation>},
                                                                      {"check", add_as<CheckOperation>}};
    for (const auto& [name, add_operation] : kOperations) {
        if (words.front() == name) return add_operation(context, multi, std::move(words));
    }
    throw Failure(kUsage,
                  fmt::format("multi: unknown operation '{}'; expected create, set, delete or check", words.front()));
}

/// Splits command-line arguments, which the system's shell has separated, at each argument that is ";".
std::vector<std::vector<std::string>> operations_of(const std::vector<std::string>& words) {
    std::vector<std::vector<std::string>> operations(1);
    for (const auto& word : words) {
        if (word == ";") {
            operations.emplace_back();
        } else {
            operations.back().push_back(word);
        }
    }
    std::erase_if(operations, [](const auto& operation) { return operation.empty(); });
    return operations;
}

/// The first operation's error that caused the multi to fail. The other operations only report that they were not
/// applied (kOk or kRuntimeInconsistency).
Failure failure_of_part(const boost::system::error_code& error, const std::vector<client::MultiResult>& results,
                        const std::vector<Part>& parts) {
    for (std::size_t i = 0; i < std::min(results.size(), parts.size()); ++i) {
        if (!results[i].error || results[i].error == client::Errc::kRuntimeInconsistency) continue;
        const auto failure = parts[i].explain(results[i].error);
        const Failure told(failure.code(), fmt::format("{}operation {} ({}): {}; nothing was applied", parts[i].place,
                                                       i + 1, parts[i].name, failure.what()));
        const auto* refused = failure.refused();
        return refused ? told.refused_at(refused->path, refused->blame) : told;
    }
    return error == client::Errc::kBadArguments ? Failure(kFailed, "multi: invalid arguments")
                                                : failure_of(error, "multi");
}

class MultiCommand : public Command {
public:
    void declare(CLI::App& app) override;
    boost::asio::awaitable<void> run(Context& context) override;

private:
    [[nodiscard]] Operations operation_words() const;

    std::vector<std::string> words_;
    std::string file_;
};

void MultiCommand::declare(CLI::App& app) {
    app.footer(
        "The operations are create, set, delete and check with their arguments, separated by ';':\n"
        "  multi 'create /a x; set /b y -v 3; delete /c; check /d -v 1'\n"
        "A ';' inside a word is part of the word. Quote a word that ends with ';'.");
    app.add_option("-f,--file", file_, "Read the operations from a file, one per line; - means standard input")
        ->type_name("FILE");
    // From the first operation on, keep all words unparsed, because flags there belong to the operations.
    app.prefix_command()->fallthrough(false)->callback([this, &app] { words_ = app.remaining(); });
}

Operations MultiCommand::operation_words() const {
    if (!file_.empty() && !words_.empty())
        throw Failure(kUsage, "multi: give the operations either with -f or as arguments");
    if (!file_.empty()) return split_operations(read_lines(file_), LineEnd::kSeparator);
    return words_.size() == 1 ? split_operations(words_.front(), LineEnd::kBlank)
                              : Operations{operations_of(words_), {}};
}

asio::awaitable<void> MultiCommand::run(Context& context) {
    client::Multi multi;
    std::vector<Part> parts;
    auto [operations, lines, open_quote] = operation_words();
    for (std::size_t i = 0; i < operations.size(); ++i) {
        const auto place = file_.empty() ? "" : fmt::format("line {}: ", lines[i]);
        try {
            if (open_quote && i + 1 == operations.size()) throw Failure(kUsage, std::string("multi: ") + kOpenQuote);
            parts.emplace_back(add(context, multi, std::move(operations[i]))).place = place;
        } catch (const Failure& failure) {
            throw failure.reworded(place + failure.what());
        }
    }
    if (parts.empty())
        throw Failure(kUsage,
                      "multi: no operations; -f - reads them from standard input, and `help multi` shows the syntax");

    auto* client = co_await context.client();
    const client::CallOptions options;
    const auto [error, results] = co_await client->multi(multi, options, client::kAsValue);
    if (error) throw failure_of_part(error, results, parts);

    auto values = Json::array();
    std::string text;
    for (std::size_t i = 0; i < parts.size(); ++i) {
        const auto& result = results.at(i);
        Json value{{"operation", parts[i].name}};
        if (!result.path.empty()) value["path"] = result.path;
        if (parts[i].name == "create" || parts[i].name == "set") value["stat"] = json_of(result.stat);
        values.push_back(std::move(value));
        text += (i == 0 ? "" : "\n") + parts[i].result_text(result.path);
    }
    context.output.show(values, text);
}

}  // namespace

CommandEntry multi_command() {
    return entry<MultiCommand>("multi", "Applies several operations atomically: all or none");
}

}  // namespace zabd::zabctl
