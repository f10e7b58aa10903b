#include "programs/setup/secrets.hpp"

#include "base/text.hpp"
#include "config/key_values.hpp"
#include "programs/setup/certificates.hpp"
#include "programs/setup/properties_text.hpp"
#include "programs/setup/templates.hpp"

namespace zabd::setup {

Result<void> check_token_file(const Path& file) {
    const auto tokens = config::read_token_file(file);
    if (!tokens) return std::unexpected(tokens.error());
    return {};
}

std::vector<std::string> tokens_in(std::string_view text) {
    std::vector<std::string> tokens;
    while (!text.empty())
        if (const auto token = take_until(" \t\r\n", text); !token.empty()) tokens.emplace_back(token);
    return tokens;
}

std::string super_login_in(const std::string& zabctl_conf) {
    constexpr std::string_view kScheme = "digest:";
    const auto auth = PropertiesText::parse(zabctl_conf, kZabctlFile).value_or(PropertiesText()).get("auth");
    return auth.starts_with(kScheme) ? auth.substr(kScheme.size()) : "";
}

Result<void> create_secrets(const Path& directory) {
    for (const auto* name : {kTokenFile, kPasswordFile})
        ZABD_TRY(create_file(directory / name, random_secret() + "\n"));
    return {};
}

Result<void> rotate_secrets(const Path& directory) {
    const auto settings = ZABD_TRY(PropertiesText::read(directory / kSettingsFile));
    const auto password = random_secret();
    ZABD_TRY(write_file(directory / kPasswordFile, password + "\n"));
    ZABD_TRY(write_file(directory / kTokenFile, random_secret() + "\n"));
    return write_file(directory / kSettingsFile, settings.with_super_digest(super_digest(password)));
}

Result<std::string> read_super_password(const Path& directory) {
    const auto text = ZABD_TRY(read_required(directory / kPasswordFile));
    const auto password = trimmed(text, "\r\n");
    if (password.empty() || password.contains('\n')) return unusable(directory / kPasswordFile, "must have one line");
    return std::string(password);
}

}  // namespace zabd::setup
