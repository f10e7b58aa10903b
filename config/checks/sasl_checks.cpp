#include "config/checks/sasl_checks.hpp"

#include "base/text.hpp"
#include "config/checks/mistakes.hpp"
#include "config/key_sources.hpp"
#include "config/name_rules.hpp"
#include "net/sasl/jaas.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace zabd::config {
namespace {

constexpr std::string_view kRulesKey = "security.auth_to_local";

class SaslKeys {
public:
    SaslKeys(const std::string& name, ConfigDraft& draft, sasl::Jaas jaas)
        : name_(name), draft_(draft), sasl_(draft.config.sasl), jaas_(std::move(jaas)) {}

    Result<void> complete_clients() {
        auto clients = ZABD_TRY(server_in(draft_.sasl.client_section));
        for (const auto& [user, password] : draft_.sasl.passwords) clients.passwords[user] = password;
        if (!draft_.sasl.super_password.empty() && !clients.passwords.empty())
            clients.passwords["super"] = draft_.sasl.super_password;
        if (has_users(clients)) sasl_.clients = std::move(clients);
        if (sasl_.clients) {
            auto rules = parse_name_rules(draft_.sasl.name_rules);
            if (!rules) return refuse(kRulesKey, rules.error().where);
            sasl_.ids.short_name = std::move(*rules);
        }
        auto& enforced = draft_.config.core.authentication.enforced_schemes;
        const bool required = draft_.sasl.required;
        if (required) enforced = {"sasl"};
        if (sasl_.clients || std::ranges::find(enforced, "sasl") == enforced.end()) return {};
        auto refusal =
            refuse(required ? "sessionRequireClientSASLAuth" : "enforce.auth.schemes",
                   fmt::format("needs users for SASL: set zabd.sasl.usersFile, or {} to a file with the section Server",
                               kJaasKey));
        if (!draft_.reinterpreted.contains(required ? "sessionRequireClientSASLAuth" : "enforce.auth.enabled"))
            return refusal;
        if (enforced.size() == 1)
            draft_.config.warnings.push_back(refusal.error().where + ". Until then, all clients are refused");
        return {};
    }

    Result<void> complete_members() {
        constexpr auto kEnabled = "quorum.auth.enableSasl";
        constexpr auto kLogsIn = "quorum.auth.learnerRequireSasl";
        constexpr auto kRequired = "quorum.auth.serverRequireSasl";
        if (sasl_.members_must_authenticate && !draft_.sasl.logs_in)
            return refuse(kRequired, fmt::format("needs {}=true", kLogsIn));
        if (draft_.sasl.logs_in && !draft_.sasl.between_members)
            return refuse(kLogsIn, fmt::format("needs {}=true", kEnabled));
        if (!draft_.sasl.between_members) return {};
        const auto& server = draft_.sasl.server_section;
        sasl_.members = ZABD_TRY(server_in(server));
        sasl_.members->port = sasl::Port::kQuorum;
        if (!has_users(*sasl_.members)) return needs_section(kEnabled, server);
        if (!draft_.sasl.logs_in) return {};
        const auto& learner = draft_.sasl.learner_section;
        const auto section = ZABD_TRY(jaas_[learner].expanded(draft_.java_properties));
        auto& login = sasl_.own_login.emplace(section.for_client());
        login.port = sasl::Port::kQuorum;
        login.server_principal = draft_.sasl.member_principal;
        return login.kerberos || !login.user.empty() ? Result<void>{} : needs_section(kLogsIn, learner);
    }

private:
    static bool has_users(const sasl::ServerOptions& server) { return server.kerberos || !server.passwords.empty(); }

    Result<sasl::ServerOptions> server_in(const std::string& name) {
        const auto section = ZABD_TRY(jaas_[name].expanded(draft_.java_properties));
        auto server = section.for_server();
        for (const auto& [user, password] : server.passwords) {
            if (!password.empty() && !has_placeholder(password, true)) continue;
            return refuse(kJaasKey, fmt::format("names a file in which the password of {} {}", printable(user),
                                                password.empty() ? "is empty. Write one" : kPlaceholderAdvice));
        }
        server.replay_cache = draft_.config.data_dir / "kerberos-replays";  // /var/tmp may be read-only
        return server;
    }
    [[nodiscard]] std::unexpected<Error> refuse(std::string_view key, std::string_view why) const {
        return failure(ErrorKind::kBadConfig, fmt::format("{}: {} {}", draft_.place(key, name_), key, why));
    }
    [[nodiscard]] std::unexpected<Error> needs_section(std::string_view key, const std::string& section) const {
        return refuse(key, fmt::format("needs credentials for SASL: set {} to a file with the section {}", kJaasKey,
                                       printable(section)));
    }

    const std::string& name_;
    ConfigDraft& draft_;
    SaslConfig& sasl_;
    sasl::Jaas jaas_;
};

}  // namespace

Result<void> complete_sasl(const std::string& name, ConfigDraft& draft) {
    const auto& file = draft.sasl.jaas_file;
    auto jaas = file.empty() ? sasl::Jaas() : sasl::read_jaas(file);
    const auto key = fmt::format("{}: {}", draft.place(kJaasKey, name), kJaasKey);
    if (jaas && jaas->empty() && !file.empty())
        jaas = failure(ErrorKind::kBadConfig, printable(file) + ": has no section");
    if (!jaas) {
        return failure(
            ErrorKind::kBadConfig,
            fmt::format("{}: {}. Correct the file, or do not name it if nobody uses SASL", key, jaas.error().where));
    }
    SaslKeys keys(name, draft, std::move(*jaas));
    auto complete = keys.complete_clients();
    if (complete) complete = keys.complete_members();
    if (complete && !file.empty() && !draft.config.sasl.clients && !draft.config.sasl.members) {
        draft.config.warnings.push_back(fmt::format("{} has no effect: the file has no users in a section {}", key,
                                                    printable(draft.sasl.client_section)));
    }
    return complete;
}

}  // namespace zabd::config
