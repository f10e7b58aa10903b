#include "server/clients/security_shell.hpp"

#include "base/text.hpp"
#include "config/derived_options.hpp"
#include "config/listeners.hpp"
#include "net/sasl/principal.hpp"
#include "server/feed/revoked_certificates.hpp"
#include "server/system/process.hpp"

#include <utility>

namespace zabd::server {

Result<void> check_sasl(const config::SaslConfig& sasl) {
    if (sasl.clients) ZABD_TRY(sasl::check(*sasl.clients));
    return sasl.members ? sasl::check(*sasl.members) : Result<void>{};
}

SecurityShell::SecurityShell(boost::asio::io_context& io, const config::Config& config, CoreFeed& feed,
                             RateLimitedLog& log)
    : config_(config), feed_(feed), log_(log), client_checks_(io), member_checks_(io), own_logins_(io) {}

Result<void> SecurityShell::open(const std::shared_ptr<const CredentialBoard>& credentials) {
    const auto budget = config::descriptor_budget(config_, descriptor_limit());
    if (config_.serves_tls()) {
        auto options = config::client_tls_options(config_, budget, cpu_limit());
        options.own_is_revoked = revocation_check(credentials);
        options.peer_is_revoked = client_revocation_check(credentials);
        options.reviews_peers = false;  // the core ends open connections, and tells them why
        client_tls_ = ZABD_TRY(tls::Endpoint::open(std::move(options)));
    }
    if (config_.has_quorum_tls()) {
        auto options = config::endpoint_options(config_.quorum_tls);
        options.own_is_revoked = options.peer_is_revoked = revocation_check(credentials);
        quorum_tls_ = ZABD_TRY(tls::Endpoint::open(std::move(options)));
    }
    return check_sasl(config_.sasl);
}

void SecurityShell::update_member_hosts() {
    if (!quorum_tls_) return;
    auto purpose = config::quorum_purpose(config_);
    quorum_tls_->set_purpose(purpose);
    // Files that both ports share are refused for both: the members' test is the stricter one.
    const auto &clients = config_.client_tls, &members = config_.quorum_tls;
    if (!members.checks_server_host) purpose.hosts.clear();
    if (client_tls_ && clients.key_store.location == members.key_store.location &&
        clients.trust_store.location == members.trust_store.location)
        client_tls_->set_purpose(std::move(purpose));
}

net::PeerLinksOptions SecurityShell::for_peers() {
    const auto& sasl = config_.sasl;
    return {.tls = {.endpoint = quorum_tls_.get(),
                    .dials = config_.ssl_quorum,
                    .accepts_plain = config_.quorum_port_unified},
            .sasl = {.login = sasl.own_login ? &*sasl.own_login : nullptr,
                     .check = sasl.members ? &*sasl.members : nullptr,
                     .required = sasl.members_must_authenticate,
                     .login_worker = &own_logins_,
                     .check_worker = &member_checks_}};
}

void SecurityShell::execute(core::CheckSaslToken& check) {
    auto& login = logins_[check.connection];
    if (!login) login = sasl::server_exchange(*config_.sasl.clients);
    client_checks_.step(login, std::move(check.token),
                        [this, connection = check.connection, address = check.address](const auto& step) {
                            on_step(connection, address, step);
                        });
}

void SecurityShell::on_step(ConnectionId connection, const std::string& address, const Result<sasl::Step>& step) {
    using enum core::SaslTokenChecked::Login;
    if (!step || step->done) logins_.erase(connection);
    if (step) {
        const auto id = sasl::id_of(*step, config_.sasl.ids);
        feed_.submit(core::SaslTokenChecked{connection, step->done ? kDone : kContinue, step->token, id});
    } else {
        log_.warn(LogTopic::kClientLogin, address, [&] {
            return "refused the SASL login of client address=" + address + ": " + printable(step.error().where);
        });
        feed_.submit(core::SaslTokenChecked{connection, kFailed});
    }
    feed_.finish_batch();
}

void SecurityShell::add_stats(ServerStats& stats) const {
    if (client_tls_) {
        stats.tls_ports["client"] = client_tls_->status();
        stats.handshakes = client_tls_->counts();
    }
    if (quorum_tls_) stats.tls_ports["quorum"] = quorum_tls_->status();
}

}  // namespace zabd::server
