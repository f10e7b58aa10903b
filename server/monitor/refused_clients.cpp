#include "server/monitor/refused_clients.hpp"

#include "base/text.hpp"
#include "core/options.hpp"

#include <fmt/format.h>

namespace zabd::server {
namespace {

std::string reason_text(const net::Refusal& refusal, const net::ServerOptions& limits) {
    switch (refusal.reason) {
        using enum net::Refusal::Reason;
        case kAddressFull:
            return fmt::format("it has {} connections, as many as maxClientCnxns allows",
                               limits.connections_per_address_max);
        case kFull: return "all connections are in use: raise maxCnxns or ulimit -n";
        case kMemory: return "memory is short: spread the clients over the members, or give this server more memory";
        case kTooLong:
            return fmt::format("its request has {} bytes, but jute.maxbuffer is {}", refusal.frame_bytes,
                               limits.frame_bytes_max);
        case kTls: return "it speaks TLS, but the client port does not: see secureClientPort";
        case kHandshake: return "TLS: " + printable(refusal.detail);
        case kHttp: return "it speaks HTTP, but this is the client port: see admin.serverPort";
        case kSlowFrame: return fmt::format("its request of {} bytes arrives too slowly", refusal.frame_bytes);
        case kNotReading: return fmt::format("it does not read, and {} bytes wait for it", refusal.frame_bytes);
        case kNoFrame: break;
    }
    return "it sent a negative frame length, which no ZooKeeper client does";
}

std::string reason_text(const core::Event& event, Zxid applied, bool member) {
    if (event.kind == core::Event::Kind::kPasswordRefused)
        return fmt::format("wrong password for session={}", hex(event.session));
    if (event.kind == core::Event::Kind::kAuthenticationRefused)
        return "its authentication failed: the scheme is unknown or disabled, or the client sent too many identities";
    if (event.kind == core::Event::Kind::kTooManyLogins)
        return "it has failed to authenticate too often (zabd.failedLoginsMax): it may try again within a minute";
    if (event.kind == core::Event::Kind::kOtherEnsemble)
        return "it expects an ensemble that ensembleAuthName does not name";
    if (event.kind == core::Event::Kind::kRequestTooLong) return "its request is longer than jute.maxbuffer";
    if (event.kind == core::Event::Kind::kTracingRefused)
        return "it asks for Keeper's tracing: turn off pass_opentelemetry_tracing_context in ClickHouse's <zookeeper>";
    return fmt::format("it has seen zxid={}, but this server has only {}. {}", hex(event.zxid), hex(applied),
                       member ? "The client has to connect to a member that is up to date"
                              : "If this server has lost data or runs on an old backup, restart the client");
}

/// With the command that shows it. The Limiter names a tenant's rules with blanks, which no other rule's name has.
std::string limit_rule_text(const std::string& name) {
    const auto blank = name.rfind(' ');
    return fmt::format("the rule {} (zabctl {})", name,
                       blank == std::string::npos ? "limits" : "tenant show" + name.substr(blank));
}

/// `detail` is escaped already.
std::string consequence_of(Limit limit, const std::string& detail) {
    switch (limit) {
        using enum Limit;
        case kRequests:
        case kBytes: return "it is throttled by " + limit_rule_text(detail);
        case kSessions: return "its new session is ended by " + limit_rule_text(detail);
        case kWatches:
        case kEphemerals: return "its request is refused by " + limit_rule_text(detail);
        case kSoftQuota: return fmt::format("its write to {} exceeds a quota, and is allowed", detail);
        case kHardQuota: return fmt::format("its write to {} exceeds a hard quota, and is refused", detail);
        case kSequenceCounter:
            return fmt::format(
                "its sequential create is refused, because the sequence counter of {} is exhausted. "
                "Delete that node when it is empty, and create it again",
                detail);
        case kConnectionWatches: return "it watches as many paths as a connection may, and is refused another";
        case kEphemeralPaths:
            return fmt::format("the paths of its ephemerals are too long together: {} is refused", detail);
        case kMultiReadBytes:
            return fmt::format(
                "its multiRead is refused: the answer must fit into the send buffers, and into {} MiB unless the "
                "client is ClickHouse. With zabd.keeperFeatureFlags=-multi_read, ClickHouse sends none",
                core::kMultiReadBytesMax >> 20);
        case kSubtreeSize:
            return fmt::format(
                "its removeRecursive of {} gets NotEmpty, because the paths do not fit into one transaction. If "
                "ClickHouse does not remove them in parts, set zabd.keeperFeatureFlags=-remove_recursive",
                detail);
        case kListingSize:
        case kAnswerBytes:
            return fmt::format("the answer to its {} does not fit into the send buffers. Raise zabd.memoryMaxMiB",
                               detail);
        case kTransactionBytes:
            return "its write is refused, because it exceeds jute.maxbuffer.extrasize, or the flag -Djute.maxbuffer "
                   "while a ZooKeeper server is a member";
        case kNotReading: return "it reads its watch events too slowly, and its connection is closed";
        case kMemory:
            return fmt::format(
                "its write to {} is refused, because a voter has no memory for it. zabctl status names the cause",
                detail);
        case kWatchMemory:
            return detail.empty() ? "its connection is closed, because watches take too much memory"
                                  : fmt::format("its watch on {} is refused, because memory is short", detail);
        case kDisk: return "it is refused, because the disk is full";
        case kInFlight: break;
    }
    return "its connect request waits, because too many sessions are being opened or closed (globalOutstandingLimit)";
}

}  // namespace

std::string text_of(const core::LimitHit& hit) {
    return fmt::format("client at limit={} address={} session={}: {}", name_of(hit.limit), printable(hit.address),
                       hex(hit.session), consequence_of(hit.limit, printable(hit.detail)));
}

LogTopic kind_of(const net::Refusal& refusal) {
    switch (refusal.reason) {
        using enum net::Refusal::Reason;
        case kAddressFull:
        case kMemory:
        case kFull: return LogTopic::kClientOverLimit;
        case kNotReading: return LogTopic::kClientNotReading;
        case kTooLong: return LogTopic::kClientRequestTooLong;
        default: return LogTopic::kClientProtocol;
    }
}

std::string text_of(const net::Refusal& refusal, const net::ServerOptions& limits) {
    const auto* did = refusal.reason == net::Refusal::Reason::kNotReading ? "closed" : "refused";
    return fmt::format("{} client address={}: {}", did, printable(refusal.address), reason_text(refusal, limits));
}

std::optional<LogTopic> refusal_of(const core::Event& event) {
    switch (event.kind) {
        using enum core::Event::Kind;
        case kPasswordRefused: return LogTopic::kClientPassword;
        case kClientAhead: return LogTopic::kClientAhead;
        case kTooManyLogins: return LogTopic::kClientLoginLimit;
        case kRequestTooLong: return LogTopic::kClientRequestTooLong;
        case kTracingRefused: return LogTopic::kClientProtocol;
        case kOtherEnsemble:
        case kAuthenticationRefused: return LogTopic::kClientAuthentication;
        default: return std::nullopt;
    }
}

std::string refusal_text(const core::Event& event, Zxid applied, bool member) {
    return fmt::format("refused client address={}: {}", printable(event.detail), reason_text(event, applied, member));
}

}  // namespace zabd::server
