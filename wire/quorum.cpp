#include "wire/quorum.hpp"

#include "wire/extension_mark.hpp"
#include "wire/jute.hpp"

#include <algorithm>

namespace zabd::wire {
namespace {

constexpr std::int32_t kFlagZabd = 1;
constexpr std::int32_t kFlagNoHistory = 2;
constexpr std::int32_t kFlagProvisional = 4;
constexpr std::int32_t kFlagMixed = 8;
constexpr std::int32_t kFlagFormsNew = 16;
constexpr std::int32_t kFlagIntact = 32;
constexpr std::int32_t kFlagNoSecret = 128;
constexpr std::int32_t kFlagReconfigures = 256;
constexpr std::int32_t kFlagMultiAddress = 1024;
constexpr std::int32_t kFlagTimelines = 2048;
constexpr std::int32_t kFlagChecksLines = 4096;
constexpr std::int32_t kFlagEarlyUpToDate = 32768;
constexpr std::int32_t kFlagCopied = 1 << 24;
constexpr std::int32_t kFlagCopiedPromise = 1 << 25;
constexpr std::int32_t kFlagChecksLinesEarly = 1 << 26;
constexpr std::int32_t kFlagEnforcesTenants = 1 << 27;
/// Every learner from 0.6.0 on sets these, and a leader of 0.6.0 reads them.
constexpr std::int32_t kFlagsOfLearners = 64 | 512 | kFlagTimelines | 8192 | 16384;
constexpr std::int32_t kProtocolOldest = 1;
constexpr std::int32_t kLearnerInfoBytes = 20;  // server, protocol, version of the members

void put_extension(Encoder& out, std::int32_t flags) {
    out.put_raw(kExtensionMark);
    out.put_int(flags);
}

/// The flags of the extension that comes next; 0 if there is none.
std::int32_t get_extension(Decoder& in) {
    if (!in.rest().starts_with(kExtensionMark)) return 0;
    in = Decoder(in.rest().substr(kExtensionMark.size()));
    const auto flags = in.get_int();
    return (flags & kFlagZabd) != 0 ? flags : 0;
}

/// Reads a field if there is one.
template <class T>
void decode_if_present(Decoder& in, T& value) {
    if (in.rest().size() >= encoded_bytes_min<T>()) decode(in, value);
}

/// What follows the recorded epochs at the beginning of `bytes`; empty if nothing does.
template <class T>
T decoded_after_epochs(std::string_view bytes) {
    return decoded<T>(bytes.substr(std::min(bytes.size(), 2 * sizeof(Epoch)))).value_or(T{});
}

}  // namespace

void encode(std::string& out, const QuorumPacket& packet) {
    Encoder encoder(out);
    encode_fields(encoder, packet.type, packet.zxid, packet.data.nullable_view(), packet.identities);
}

std::string_view txn_in(const QuorumPacket& packet) {
    const auto data = packet.data.view();
    return packet.type == PacketType::kInformAndActivate ? data.substr(std::min(kDesignatedBytes, data.size())) : data;
}

void encode(std::string& out, const RecordedEpochs& epochs) {
    Encoder encoder(out);
    for (const auto epoch : {epochs.first, epochs.last}) encoder.put_int(static_cast<std::int32_t>(epoch));
}

RecordedEpochs decode_recorded_epochs(std::string_view bytes) {
    Decoder in(bytes);
    const auto first = in.get_int();
    const auto last = in.get_int();
    if (in.failed() || first <= 0 || first > last) return {};
    return {static_cast<Epoch>(first), static_cast<Epoch>(last)};
}

Bytes encoded_info(const LearnerInfo& info) {
    std::string out;
    Encoder encoder(out);
    encoder.put_long(info.server);
    encoder.put_int(info.protocol);
    encoder.put_long(info.config_version);
    if (info.zabd) {
        put_extension(encoder,
                      kFlagZabd | kFlagsOfLearners | (info.no_history ? kFlagNoHistory : 0) |
                          (info.provisional ? kFlagProvisional : 0) | (info.mixed ? kFlagMixed : 0) |
                          (info.intact ? kFlagIntact : 0) | (info.reconfigures ? kFlagReconfigures : 0) |
                          (info.multi_address ? kFlagMultiAddress : 0) | (info.checks_lines ? kFlagChecksLines : 0) |
                          (info.early_up_to_date ? kFlagEarlyUpToDate : 0) | (info.copied ? kFlagCopied : 0) |
                          (info.copied_promise ? kFlagCopiedPromise : 0) |
                          (info.checks_lines_early ? kFlagChecksLinesEarly : 0) |
                          (info.enforces_tenants ? kFlagEnforcesTenants : 0) | info.priority << kPriorityShift);
        encoder.put_long(static_cast<std::int64_t>(info.ensemble));
        encode(out, info.recorded);
        encode(encoder, info.history);
        if (info.leader) encoder.put_int(static_cast<std::int32_t>(*info.leader));
    }
    return Bytes::copy_of(out);
}

Bytes encoded_info(const LeaderInfo& info) {
    std::string out;
    Encoder encoder(out);
    encoder.put_int(info.protocol);
    if (info.secret || info.withholds_secret)
        put_extension(encoder, kFlagZabd | (info.mixed ? kFlagMixed : 0) | (info.forms_new ? kFlagFormsNew : 0) |
                                   (info.withholds_secret ? kFlagNoSecret : 0) |
                                   (info.enforces_tenants ? kFlagEnforcesTenants : 0) |
                                   (info.timelines.empty() ? 0 : kFlagTimelines));
    if (!info.timelines.empty()) encode(encoder, info.timelines);
    if (info.secret) encoder.put_raw({reinterpret_cast<const char*>(info.secret->data()), info.secret->size()});
    const bool names_history = info.secret && info.lineage != Lineage{};
    if (info.recorded.first != 0 || names_history) encode(out, info.recorded);
    if (names_history) encode(encoder, info.lineage);
    if (names_history && info.former_timeout.count() != 0)
        encoder.put_int(static_cast<std::int32_t>(info.former_timeout.count()));
    return Bytes::copy_of(out);
}

std::optional<LearnerInfo> decode_learner_info(std::string_view data) {
    Decoder in(data);
    LearnerInfo info{.protocol = kProtocolOldest};
    info.server = in.get_long();
    if (in.failed()) return std::nullopt;
    decode_if_present(in, info.protocol);
    decode_if_present(in, info.config_version);
    const auto flags = get_extension(in);
    info.zabd = (flags & kFlagZabd) != 0;
    info.too_old = info.zabd ? (flags & kFlagsOfLearners) != kFlagsOfLearners : data.size() < kLearnerInfoBytes;
    if (!info.zabd) return info;
    info.no_history = (flags & kFlagNoHistory) != 0;
    info.mixed = (flags & kFlagMixed) != 0;
    info.provisional = (flags & kFlagProvisional) != 0;
    info.intact = (flags & kFlagIntact) != 0;
    info.reconfigures = (flags & kFlagReconfigures) != 0;
    info.multi_address = (flags & kFlagMultiAddress) != 0;
    info.checks_lines = (flags & kFlagChecksLines) != 0;
    info.early_up_to_date = (flags & kFlagEarlyUpToDate) != 0;
    info.copied = (flags & kFlagCopied) != 0;
    info.copied_promise = (flags & kFlagCopiedPromise) != 0;
    info.checks_lines_early = (flags & kFlagChecksLinesEarly) != 0;
    info.enforces_tenants = (flags & kFlagEnforcesTenants) != 0;
    info.priority = static_cast<std::uint8_t>(flags >> kPriorityShift);
    info.ensemble = static_cast<std::uint64_t>(in.get_long());
    info.recorded = decode_recorded_epochs(in.rest());
    info.history = decoded_after_epochs<HistoryId>(in.rest());
    const auto after_history = in.rest().substr(std::min(in.rest().size(), 2 * sizeof(Epoch) + sizeof(HistoryId)));
    info.leader = server_id(decoded<std::int32_t>(after_history).value_or(-1));
    return info;
}

bool begins_as_zookeeper_observer(std::string_view bytes) {
    Decoder in(bytes);
    const auto type = static_cast<PacketType>(in.get_int());
    (void)in.get_long();
    return in.get_int() == kLearnerInfoBytes && type == PacketType::kObserverInfo;
}

std::optional<LeaderInfo> decode_leader_info(std::string_view data) {
    Decoder in(data);
    LeaderInfo info;
    info.protocol = in.get_int();
    if (in.failed()) return std::nullopt;
    const auto flags = get_extension(in);
    if ((flags & kFlagTimelines) != 0) {
        decode(in, info.timelines);
        if (in.failed() || info.timelines.size() > kTimelinesMax) return std::nullopt;
    }
    info.withholds_secret = (flags & kFlagNoSecret) != 0;
    if (info.withholds_secret || ((flags & kFlagZabd) != 0 && in.rest().size() >= kClusterSecretBytes)) {
        info.mixed = (flags & kFlagMixed) != 0;
        info.enforces_tenants = (flags & kFlagEnforcesTenants) != 0;
        info.forms_new = (flags & kFlagFormsNew) != 0;
        if (!info.withholds_secret)
            std::ranges::copy(in.rest().substr(0, kClusterSecretBytes), info.secret.emplace().begin());
        const auto rest = in.rest().substr(info.secret ? kClusterSecretBytes : 0);
        info.recorded = decode_recorded_epochs(rest);
        info.lineage = decoded_after_epochs<Lineage>(rest);
        const auto after_lineage = rest.substr(std::min(rest.size(), encoded(info.lineage).size()));
        info.former_timeout = std::clamp(std::chrono::seconds(decoded_after_epochs<std::int32_t>(after_lineage)),
                                         std::chrono::seconds(0), kFormerTimeoutMax);
    }
    return info;
}

Bytes encoded_request(const ForwardedRequest& request) {
    std::string out;
    out.reserve(sizeof request.session + sizeof request.xid + sizeof request.op + request.body.size());
    Encoder encoder(out);
    encode_fields(encoder, request.session, request.xid, request.op);
    encoder.put_raw(request.body);
    return Bytes::copy_of(out);
}

std::optional<ForwardedRequest> decode_request(std::string_view data) {
    Decoder in(data);
    ForwardedRequest request;
    decode(in, request.session);
    decode(in, request.xid);
    decode(in, request.op);
    if (in.failed()) return std::nullopt;
    request.body = in.rest();
    return request;
}

Bytes encoded_revalidation(const Revalidation& revalidation) {
    return Bytes::copy_of(encoded(revalidation.touch) + (revalidation.claim ? encoded(*revalidation.claim) : ""));
}

std::optional<Revalidation> decode_revalidation(std::string_view data) {
    Decoder in(data);
    Revalidation revalidation;
    decode(in, revalidation.touch);
    if (in.failed()) return std::nullopt;
    revalidation.claim = decoded<Revalidation::Claim>(in.rest());
    return revalidation;
}

std::vector<SessionTouch> decode_touches(std::string_view data) {
    Decoder in(data);
    std::vector<SessionTouch> touches(data.size() / encoded_bytes_min<SessionTouch>());
    for (auto& touch : touches) decode(in, touch);
    return touches;
}

}  // namespace zabd::wire
