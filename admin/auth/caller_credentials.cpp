#include "admin/auth/caller_credentials.hpp"

#include "client/as_value.hpp"
#include "net/tls/stream.hpp"
#include "server/feed/revoked_certificates.hpp"
#include "server/system/process.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <utility>

namespace zabd::admin {

CallerCredentials::CallerCredentials(boost::asio::io_context& io, server::Queries& queries, const ReadGate& gate,
                                     std::shared_ptr<server::CredentialBoard> board)
    : io_(io), queries_(queries), gate_(gate), board_(std::move(board)), expiry_timer_(io), report_timer_(io) {
    board_->subscribe([this] {
        if (review_is_posted_.exchange(true)) return;
        boost::asio::post(io_, [this] {
            review_is_posted_ = false;
            review();
        });
    });
}

void CallerCredentials::set_file_tokens(znode::FileTokens tokens) {
    file_tokens_ = tokens;
    queries_.ask([tokens = std::move(tokens)](server::CommandContext& context) { context.set_file_tokens(tokens); });
    review();
}

KnownCredentials CallerCredentials::known() const {
    auto view = board_->view();
    return {std::move(view.table), file_tokens_, view.is_current, server::wall_now()};
}

boost::asio::awaitable<void> CallerCredentials::sync() {
    if (const auto now = Clock::now(); sync_at_ <= now) sync_at_ = std::max(now, sync_at_ + kSyncInterval);
    boost::asio::steady_timer turn(io_, sync_at_);
    co_await turn.async_wait(client::kAsValue);
    co_await gate_.confirm();
}

ClientCertificate CallerCredentials::begin(const http::Request& request) {
    auto& attachment = request.exchange->attachment();
    if (!attachment) {
        ClientCertificate certificate;
        if (!request.certificate.empty())
            certificate = std::make_shared<znode::PresentedCertificate>(
                server::presented_certificate(*request.secured->peer_certificate()));
        const auto place = watched_->insert(watched_->end(), {request.exchange, std::move(certificate)});
        attachment = {&*place, [watched = watched_, place](const void*) { watched->erase(place); }};
        if (place->certificate) review_by(place->certificate->expires);
    }
    auto& own = *static_cast<Watched*>(attachment.get());
    own.token.clear();
    own.writes = request.method != "GET" && request.method != "HEAD";
    return own.certificate;
}

void CallerCredentials::watch(const http::Request& request, const Caller& caller) {
    auto& own = *static_cast<Watched*>(request.exchange->attachment().get());
    own.token = caller.token;
    own.is_password = caller.user.starts_with("digest:");
    review_by(caller.token_expires);
    if (!own.token.empty()) note_use(own.token, nullptr);
    if (own.certificate) note_use(own.certificate->key, own.certificate.get());
}

void CallerCredentials::note_use(const std::string& fingerprint, const znode::PresentedCertificate* certificate) {
    if (const auto now = Clock::now(); now >= reported_until_) {
        reported_.clear();
        reported_until_ = now + kUseInterval;
    }
    if (!reported_.insert(fingerprint).second) return;
    core::CredentialUse use{server::wall_now()};
    if (certificate) use = {use.at, certificate->subject, certificate->expires};
    if (unreported_.empty()) report_timer_.start(std::chrono::seconds(1), [this] { report_uses(); });
    unreported_.emplace_back(fingerprint, std::move(use));
}

void CallerCredentials::report_uses() {
    if (unreported_.empty()) return;
    queries_.ask([uses = std::exchange(unreported_, {})](server::CommandContext& context) {
        for (const auto& [fingerprint, use] : uses) context.note_use(fingerprint, use);
    });
}

// --- credentials that end --------------------------------------------------------------------------------------------

void CallerCredentials::review() {
    const auto present = known();
    next_expiry_.reset();
    for (const auto& [exchange, certificate, token, is_password, writes] : *watched_) {
        auto ending = certificate ? present.ending_of(*certificate) : nullptr;
        if (certificate && !ending) review_by(certificate->expires);
        if (!token.empty() && !ending && !exchange->has_responded()) {
            const auto check = present.check_token(token);
            if (!is_password || check.verdict != znode::TokenCheck::Verdict::kUnknown)
                ending = ending_of(check.verdict);
            review_by(check.expires);
        }
        if (ending) exchange->interrupt(ending->reply(writes ? "; the change may have been made before" : ""));
    }
}

void CallerCredentials::review_by(std::optional<WallTime> expiry) {
    if (!expiry || (next_expiry_ && *next_expiry_ <= *expiry)) return;
    next_expiry_ = expiry;
    await_expiry();
}

void CallerCredentials::await_expiry() {
    constexpr std::int64_t kStepMsMax = 500;  // the wall clock may jump
    const auto left_ms = std::to_underlying(*next_expiry_) - std::to_underlying(server::wall_now());
    expiry_timer_.start(Millis(std::clamp<std::int64_t>(left_ms, 0, kStepMsMax)), [this] {
        if (next_expiry_) server::wall_now() >= *next_expiry_ ? review() : await_expiry();
    });
}

}  // namespace zabd::admin
