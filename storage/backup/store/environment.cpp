#include "storage/backup/store/environment.hpp"

#include "base/system/text_file.hpp"

#include <re2/re2.h>
#include <unistd.h>

#include <sstream>
#include <string_view>

namespace zabd::backup {

Result<Variables> variables_in(const std::filesystem::path& file) {
    Variables variables;
    const auto text = read_text(file);
    if (!text) return failure(ErrorKind::kBadConfig, file.string() + ": " + text.error().where);
    const RE2 comment(R"(\s*(?:#.*)?)", RE2::Latin1);
    const RE2 assignment(R"re(\s*(?:export\s+)?(\w+)\s*=\s*(?:"(.*)"|'(.*)'|(.*?))(?:\s+#.*)?\s*)re", RE2::Latin1);
    std::istringstream lines(*text);
    std::size_t number = 1;
    for (std::string line; std::getline(lines, line); ++number) {
        if (RE2::FullMatch(line, comment)) continue;
        std::string name, double_quoted, single_quoted, bare;
        if (!RE2::FullMatch(line, assignment, &name, &double_quoted, &single_quoted, &bare))
            return failure(ErrorKind::kBadConfig, file.string() + ":" + std::to_string(number) + ": is not NAME=value");
        if (bare.starts_with('"') || bare.starts_with('\''))
            return failure(ErrorKind::kBadConfig,
                           file.string() + ":" + std::to_string(number) + ": a quote is not closed");
        variables[name] = bare.append(double_quoted).append(single_quoted);
    }
    return variables;
}

Result<Variables> environment_with(const std::filesystem::path& file) {
    auto variables = ZABD_TRY(file.empty() ? Variables() : variables_in(file));
    for (char** entry = environ; *entry != nullptr; ++entry)
        if (const std::string_view text = *entry; text.contains('='))
            variables.emplace(text.substr(0, text.find('=')), text.substr(text.find('=') + 1));
    return variables;
}

std::string without_secrets(std::string text, const Variables& variables) {
    constexpr std::size_t kSecretBytesMin = 6;  // hiding "1" or "true" would only garble the text
    const RE2 secret("(?i)secret|pass|token|key|sas|credentials$");
    for (const auto& [name, value] : variables) {
        if (value.size() < kSecretBytesMin || name.ends_with("_FILE") || !RE2::PartialMatch(name, secret)) continue;
        for (auto at = text.find(value); at != std::string::npos; at = text.find(value, at))
            text.replace(at, value.size(), "***");
    }
    RE2::GlobalReplace(&text, R"(://[^\s/]*@)", "://***@");
    RE2::GlobalReplace(&text, R"((://[^\s?"]*\?)[^\s"]*)", R"(\1***)");
    return text;
}

}  // namespace zabd::backup
