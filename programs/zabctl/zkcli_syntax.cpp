#include "programs/zabctl/zkcli_syntax.hpp"

#include "base/number.hpp"
#include "base/suggestions.hpp"
#include "programs/zabctl/command_failure.hpp"

#include <boost/algorithm/string/case_conv.hpp>

#include <algorithm>
#include <array>
#include <map>
#include <utility>

namespace zabd::zabctl {
namespace {

using WordList = std::vector<std::string>;

constexpr std::array<std::string_view, 11> kSettingsWithValue{
    "--server",   "--timeout", "--session-timeout", "--auth",       "--config", "--tls-ca",
    "--tls-cert", "--tls-key", "--tls-server-name", "--token-file", "--bundle"};

// Settings of zkCli.sh and ours. Its -timeout is the session timeout in ms. An empty text drops the setting.
const std::map<std::string_view, std::string_view> kZkCliSettings{{"-server", "--server"},
                                                                  {"-timeout", "--session-timeout"},
                                                                  {"-r", "--read-only"},
                                                                  {"-waitforconnection", ""},
                                                                  {"-client-configuration", "--config"}};

const std::map<std::string_view, WordList> kZkCliCommands{{"rmr", {"deleteall"}}, {"ls2", {"ls", "-s"}}};

const std::map<std::string_view, std::string_view> kOtherShellsCommands{
    {"rm", "delete"},   {"del", "delete"}, {"remove", "delete"}, {"unlink", "delete"}, {"rmdir", "delete"},
    {"cat", "get"},     {"read", "get"},   {"dir", "ls"},        {"list", "ls"},       {"exists", "stat"},
    {"put", "set"},     {"write", "set"},  {"mkdir", "create"},  {"touch", "create"},  {"add", "create"},
    {"copy", "cp"},     {"move", "mv"},    {"rename", "mv"},     {"auth", "addauth"},  {"dump", "export"},
    {"load", "import"}, {"bye", "quit"}};

bool is_number(std::string_view text) { return parse_number<int>(text).has_value(); }

/// Old forms of zkCli.sh have the flag's value as the last argument: "get /a watch", "delete /a 3".
void translate_last_argument(WordList& words) {
    if (words.size() != 3 || words[1].starts_with('-')) return;
    const auto& name = words[0];
    const bool reads = name == "get" || name == "ls" || name == "stat";
    if (reads && (words[2] == "watch" || words[2] == "true")) words[2] = "-w";
    if (name == "delete" && is_number(words[2])) words.insert(words.begin() + 2, "-v");
}

/// zkCli.sh has long flags with one dash: "reconfig -add server.4=...".
void translate_long_flags(WordList& words) {
    constexpr std::array<std::string_view, 4> kLong{"-add", "-remove", "-members", "-file"};
    for (auto& word : words) {
        const auto name = std::string_view(word).substr(0, word.find('='));
        if (std::ranges::find(kLong, name) != kLong.end()) word.insert(0, 1, '-');
    }
}

WordList translate_command(WordList words) {
    if (const auto old = kZkCliCommands.find(boost::to_lower_copy(words.front())); old != kZkCliCommands.end()) {
        words.erase(words.begin());
        words.insert(words.begin(), old->second.begin(), old->second.end());
    }
    translate_last_argument(words);
    if (words.front() == "reconfig") translate_long_flags(words);
    if (words.front() == "find") std::ranges::replace(words, std::string("-name"), std::string("--name"));
    return words;
}

}  // namespace

std::size_t command_index(const WordList& words) {
    std::size_t at = 0;
    while (at < words.size() && words[at].starts_with('-')) {
        const auto name =
            kZkCliSettings.contains(words[at]) ? kZkCliSettings.at(words[at]) : std::string_view(words[at]);
        at += std::ranges::find(kSettingsWithValue, name) != kSettingsWithValue.end() ? 2 : 1;
    }
    return std::min(at, words.size());
}

WordList translate_zkcli(WordList words) {
    WordList own;
    std::size_t at = 0;
    for (; at < words.size() && words[at].starts_with('-'); ++at) {
        const auto setting = kZkCliSettings.find(words[at]);
        const std::string name(setting == kZkCliSettings.end() ? words[at] : setting->second);
        if (!name.empty()) own.push_back(name);
        const bool has_value = std::ranges::find(kSettingsWithValue, name) != kSettingsWithValue.end();
        if (has_value && at + 1 < words.size()) own.push_back(std::move(words[++at]));
    }
    if (at == words.size()) return own;
    auto command = translate_command(WordList(words.begin() + static_cast<std::ptrdiff_t>(at), words.end()));
    std::ranges::move(command, std::back_inserter(own));
    return own;
}

std::string suggest_command(std::string_view unknown, const WordList& names) {
    const auto typed = boost::to_lower_copy(std::string(unknown));
    if (const auto known = kOtherShellsCommands.find(typed); known != kOtherShellsCommands.end())
        return std::string(known->second);
    return closest_name(unknown, names);
}

}  // namespace zabd::zabctl
