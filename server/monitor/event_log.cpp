#include "server/monitor/event_log.hpp"

#include "base/text.hpp"
#include "config/derived_options.hpp"
#include "core/access_refusal.hpp"
#include "server/monitor/refused_clients.hpp"
#include "server/system/server_log.hpp"

namespace zabd::server {
namespace {

constexpr unsigned kSlowRequestsPerSecond = 10;

/// printable() alone would cut off the remedy, which comes last.
std::string printable_advice(std::string_view text) {
    constexpr std::size_t kPieceBytes = 200, kPiecesMax = 4;
    std::string shown;
    for (std::size_t piece = 1; piece < kPiecesMax && text.size() > kPieceBytes; ++piece) {
        shown += printable(text.substr(0, kPieceBytes));
        text.remove_prefix(kPieceBytes);
    }
    return shown + printable(text);
}

void log_event(const core::Event& event) {
    using enum core::Event::Kind;
    const auto detail = printable(event.detail);
    switch (event.kind) {
        case kSessionExpired: return log_info("session expired session={}", hex(event.session));
        case kSessionRefused: return log_debug("session refused session={} {}", hex(event.session), detail);
        case kPasswordRefused:
        case kClientAhead:
        case kTooManyLogins:
        case kOtherEnsemble:
        case kTracingRefused:
        case kRequestTooLong:
        case kPasswordIgnored:
        case kReconfigRefused:
        case kAccessRefused:
        case kCredentialRefused:
        case kPeerLacksFeature:
        case kAuthenticationRefused: return;  // at a limited rate
        case kEpochAdvanced: return log_info("epoch advanced zxid={}", hex(event.zxid));
        case kReaped: return log_debug("reaped zxid={} path={}", hex(event.zxid), detail);
        case kCompacted: return log_info("compacted the tree: its free memory goes back to the system");
        case kSlowRequest:
            return log_warning("slow request session={} zxid={} {}", hex(event.session), hex(event.zxid), detail);
        case kRole:
        case kPeer: return log_info("{}", detail);
        case kWarning: return log_warning("{}", printable_advice(event.detail));
        case kAlarm: return log_error("{}", printable_advice(event.detail));
        case kUnserved: return log_warning("clients are not served: {}", event.detail);  // no text from outside
    }
}

}  // namespace

void EventLog::write(const core::Event& event, Zxid applied) {
    if (event.kind != core::Event::Kind::kSlowRequest || may_log_slow_request()) log_event(event);
    if (event.kind == core::Event::Kind::kReconfigRefused)
        warnings_.warn(LogTopic::kReconfigRefused, event.detail,
                       [&] { return "refused a reconfig of session=" + hex(event.session) + ": " + event.detail; });
    if (event.kind == core::Event::Kind::kAccessRefused)  // its text from outside is escaped already
        warnings_.warn(LogTopic::kClientAccess,
                       std::string_view(event.detail).substr(0, event.detail.find(core::kBeforeRefusedRequest)),
                       [&] { return event.detail; });
    if (event.kind == core::Event::Kind::kCredentialRefused)
        warnings_.warn(LogTopic::kClientAuthentication, event.detail,
                       [&] { return "refused client " + printable(event.detail); });
    if (event.kind == core::Event::Kind::kPeerLacksFeature)
        warnings_.warn(LogTopic::kPeerLacksFeature, event.detail, [&] { return event.detail; });
    if (event.kind == core::Event::Kind::kPasswordIgnored)
        warnings_.warn(LogTopic::kClientPasswordIgnored, event.detail, [&] {
            return "ignored the password of client address=" + printable(event.detail) +
                   ": ClickHouse's <password> protects nothing here. Use <identity> or mTLS";
        });
    if (const auto refusal = refusal_of(event))
        warnings_.warn(*refusal, event.detail,
                       [&] { return refusal_text(event, applied, config_.ensemble.has_value()); });
}

void EventLog::write(const core::LimitHit& hit) {
    ++limit_hits_.at(static_cast<std::size_t>(hit.limit));
    // Without a detail, watch_memory closes the connection. That is no repeat of a refused watch.
    const auto key = std::string(name_of(hit.limit)) + (hit.detail.empty() ? " " : " of ") + hit.address;
    warnings_.warn(LogTopic::kClientLimit, key, [&] { return text_of(hit); });
}

void EventLog::write(const net::Refusal& refusal) {
    if (refusal.reason == net::Refusal::Reason::kNotReading)
        ++limit_hits_.at(static_cast<std::size_t>(Limit::kNotReading));
    warnings_.warn(kind_of(refusal), refusal.address, [&] { return text_of(refusal, config::net_options(config_)); });
}

bool EventLog::may_log_slow_request() {
    const auto now = std::chrono::steady_clock::now();
    if (now - second_began_ >= std::chrono::seconds{1}) {
        second_began_ = now;
        slow_requests_ = 0;
    }
    return slow_requests_++ < kSlowRequestsPerSecond;
}

}  // namespace zabd::server
