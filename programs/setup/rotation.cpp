#include "programs/setup/rotation.hpp"

#include "net/tls/authority.hpp"
#include "programs/setup/ensemble_admin.hpp"
#include "programs/setup/secrets.hpp"
#include "server/system/process.hpp"
#include "znode/path.hpp"
#include "znode/super_password.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <thread>
#include <utility>

namespace zabd::setup {
namespace {

using znode::Credential;

constexpr std::chrono::seconds kTokenWait{20};
constexpr auto kRecordAcl = "token:operator:cdrwa";

/// The ensemble's credentials, as a super user sees them.
class Records {
public:
    Records(const std::string& login, wire::EnsembleLines servers)
        : auth_("digest:" + login), servers_(std::move(servers)) {}

    [[nodiscard]] Result<std::optional<Credential>> find(const std::string& fingerprint) const {
        const auto found = ZABD_TRY(run({"get", znode::credential_path(fingerprint)}, kNoNode));
        if (found.code == kNoNode) return std::nullopt;
        const auto text = found.output.substr(0, found.output.find_last_not_of('\n') + 1);
        return ZABD_TRY(znode::parse_credential(fingerprint, text));
    }

    /// Leaves a record that another join has just created.
    [[nodiscard]] Result<void> create(const Credential& credential) const {
        const Words words{"create", znode::credential_path(credential.fingerprint), text_of(credential), kRecordAcl};
        const auto first = ZABD_TRY(zabctl_as(auth_, servers_, words));
        if (first.code == 0) return {};
        ZABD_TRY(run({"create", std::string(znode::kCredentialsPath), "", kRecordAcl}, kNodeExists));
        ZABD_TRY(run(words, kNodeExists));
        return {};
    }

    [[nodiscard]] Result<void> change(const Credential& credential) const {
        ZABD_TRY(run({"set", znode::credential_path(credential.fingerprint), text_of(credential)}, 0));
        return {};
    }

    /// `unlisted` becomes the record if there is none. Another join may be faster, and the leader may change.
    [[nodiscard]] Result<void> revoke(const Credential& unlisted) const {
        Result<void> stored;
        for (int attempt = 0;; ++attempt) {
            const auto found = ZABD_TRY(find(unlisted.fingerprint));
            if (found && found->revoked) return {};
            if (attempt == 3)
                return stored ? failure(ErrorKind::kIo, "a revocation was not stored. Join again") : stored;
            auto record = found.value_or(unlisted);
            record.revoked = server::wall_now();
            stored = found ? change(record) : create(record);
        }
    }

private:
    [[nodiscard]] Result<Finished> run(Words words, int accepted_code) const {
        auto finished = zabctl_as(auth_, servers_, std::move(words));
        if (!finished || finished->code == 0 || finished->code == accepted_code) return finished;
        return failure(ErrorKind::kIo, "cannot update the ensemble's credentials: " + finished->messages);
    }

    std::string auth_;
    wire::EnsembleLines servers_;
};

/// The installed one, which may have been changed on this machine.
std::string installed_login() {
    return super_login_in(read_optional(Path(kConfigDirectory) / kZabctlFile).value_or(""));
}

wire::EnsembleLines only(ServerId id, const wire::EnsembleServer& server) {
    wire::EnsembleLines lines;
    lines.servers.emplace(id, server);
    return lines;
}

/// False too if it does not serve.
Result<bool> refuses_token(ServerId id, const wire::EnsembleServer& server, const std::string& token) {
    const auto finished = ZABD_TRY(zabctl_as("token:" + token, only(id, server), {"--timeout=5s", "whoami"}));
    return finished.code == kNotAllowed || finished.code == kCredentialEnded;
}

Result<void> record_super_password(const Bundle& bundle, const Records& records) {
    const auto fingerprint = znode::fingerprint_of_login(super_login_in(bundle.zabctl));
    const auto found = ZABD_TRY(records.find(fingerprint));
    if (found && found->revoked)
        return failure(ErrorKind::kBadConfig, "the bundle's super-password has been revoked. Run zabd init --rotate");
    if (found) return {};
    return records.create({.fingerprint = fingerprint,
                           .name = std::string(znode::kSuperPasswordName),
                           .role = znode::Role::kOperator,
                           .issued = server::wall_now()});
}

/// The other members that serve, but do not have the bundle's token yet.
Result<Words> members_behind(const Bundle& bundle, const wire::EnsembleLines& members) {
    Words hosts;
    for (const auto& [id, server] : members.servers) {
        if (id == bundle.id) continue;
        const bool refuses = ZABD_TRY(refuses_token(id, server, tokens_in(bundle.token).front()));
        if (refuses) hosts.push_back(server.host);
    }
    return hosts;
}

}  // namespace

Result<void> introduce_super_password(const Bundle& bundle, const wire::EnsembleLines& members,
                                      const std::string& former_login) {
    auto recorded = record_super_password(bundle, Records(former_login, members));
    if (recorded || recorded.error().code == ErrorKind::kBadConfig) return recorded;
    if (record_super_password(bundle, Records(super_login_in(bundle.zabctl), members))) return {};
    recorded.error().where +=
        "\nThe bundle has a new super-password, which needs a serving ensemble of zabd 0.7.0 or later. Nothing was "
        "changed. Join again later, or stop this server first";
    return recorded;
}

Result<void> await_token(const Bundle& bundle, const std::string& token) {
    const auto deadline = std::chrono::steady_clock::now() + kTokenWait;
    while (std::chrono::steady_clock::now() < deadline) {
        const bool refuses = ZABD_TRY(refuses_token(bundle.id, bundle.server(), token));
        if (!refuses) return {};
        std::this_thread::sleep_for(std::chrono::milliseconds(500));
    }
    return failure(
        ErrorKind::kBadConfig,
        "the server refuses the bundle's operator-token. If it has been revoked, run zabd init --rotate. "
        "Otherwise check zabd.admin.operatorTokenFile, and restart a server that is older than this program");
}

Result<void> share_super_password(const Bundle& bundle) {
    const auto login = super_login_in(bundle.zabctl);
    const auto is_password = [](const auto& retired) { return retired.second == kPasswordFile; };
    if (login != installed_login() || std::ranges::none_of(bundle.roster.retired(), is_password)) return {};
    return record_super_password(bundle, Records(login, only(bundle.id, bundle.server())));
}

Result<void> revoke_retired(const Bundle& bundle, const wire::EnsembleLines& members, std::ostream& out) {
    const Records records(installed_login(), members);
    std::optional<Words> behind;
    for (const auto& [fingerprint, holder] : bundle.roster.retired()) {
        const auto found = ZABD_TRY(records.find(fingerprint));
        if (found && found->revoked) continue;
        const bool is_secret = holder == kTokenFile || holder == kPasswordFile;
        const auto is_holder = [&](const auto& member) {
            return member.first != bundle.id && member.second.host == holder;
        };
        Words awaited;
        if (is_secret && !behind) behind = ZABD_TRY(members_behind(bundle, members));
        if (is_secret) awaited = *behind;
        if (std::ranges::any_of(members.servers, is_holder)) awaited = {holder};
        const auto what = is_secret ? holder : "key of " + holder;
        if (!awaited.empty()) {
            out << fmt::format("The former {} stays valid until you join on {}.\n", what, fmt::join(awaited, ", "));
            continue;
        }
        ZABD_TRY(records.revoke({.kind = is_secret ? Credential::Kind::kFileToken : Credential::Kind::kCertificate,
                                 .fingerprint = fingerprint,
                                 .name = is_secret ? holder : "CN=" + holder,
                                 .role = is_secret ? znode::Role::kOperator : znode::Role::kApplication}));
        out << "revoked the former " << what << '\n';
    }
    return {};
}

Result<void> record_certificates(const Bundle& bundle, const wire::EnsembleLines& members) {
    const Records records(installed_login(), members);
    const auto certificates = ZABD_TRY(tls::certificates_in(bundle.issued));
    for (const auto& certificate : certificates) {
        const Credential issued{.kind = Credential::Kind::kCertificate,
                                .fingerprint = certificate.key,
                                .name = certificate.subject,
                                .issued = certificate.begins,
                                .expires = certificate.expires};
        auto found = ZABD_TRY(records.find(issued.fingerprint));
        if (found && (found->revoked || found->expires >= issued.expires)) continue;
        // Storing its record would exempt the key from the revocation of its subject.
        const auto subject = ZABD_TRY(records.find(znode::fingerprint_of_subject(issued.name)));
        if (subject && subject->revoked >= issued.issued) continue;
        if (found) found->expires = issued.expires;
        ZABD_TRY(found ? records.change(*found) : records.create(issued));
    }
    return {};
}

}  // namespace zabd::setup
