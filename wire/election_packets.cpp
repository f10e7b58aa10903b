#include "wire/election_packets.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "wire/extension_mark.hpp"
#include "wire/jute.hpp"
#include "wire/stream_decoder.hpp"

namespace zabd::wire {
namespace {

constexpr std::int32_t kVersionWithConfig = 2;
constexpr std::size_t kBytesWithoutEpoch = 28;
constexpr std::size_t kBytesWithoutVersion = 40;  // the last four have no meaning

constexpr std::int32_t kFlagEstablished = 1;
constexpr std::int32_t kFlagMissesLeader = 2;
constexpr std::int32_t kFlagAsks = 4;
constexpr std::int32_t kFlagDiskFull = 8;
constexpr std::int32_t kFlagNamesHistory = 16;
constexpr std::int32_t kFlagNamesBranch = 32;
constexpr std::int32_t kFlagRestored = 64;
constexpr std::int32_t kFlagEarlierData = 128;
constexpr std::int32_t kFlagCopiedData = 256;
constexpr int kRemotenessShift = 24;

constexpr std::int64_t kHelloOneAddress = -65536;
constexpr std::int64_t kHelloAddresses = -65535;
constexpr std::string_view kBetweenAddresses = "|";

bool known_state(std::int32_t state) {
    return state >= static_cast<std::int32_t>(PeerState::kLooking) &&
           state <= static_cast<std::int32_t>(PeerState::kObserving);
}

std::optional<NotificationExtension> read_extension(const Decoder& in) {
    if (in.failed() || !in.rest().starts_with(kExtensionMark)) return std::nullopt;
    Decoder extension(in.rest().substr(kExtensionMark.size()));
    NotificationExtension zabd;
    zabd.ensemble = static_cast<std::uint64_t>(extension.get_long());
    const auto flags = extension.get_int();
    zabd.established = (flags & kFlagEstablished) != 0;
    zabd.misses_leader = (flags & kFlagMissesLeader) != 0;
    zabd.asks = (flags & kFlagAsks) != 0;
    zabd.disk_full = (flags & kFlagDiskFull) != 0;
    zabd.restored = (flags & kFlagRestored) != 0;
    zabd.earlier_data = (flags & kFlagEarlierData) != 0;
    zabd.copied = (flags & kFlagCopiedData) != 0;
    zabd.priority = static_cast<std::uint8_t>(flags >> kPriorityShift);
    zabd.remoteness = static_cast<std::uint8_t>(flags >> kRemotenessShift);
    if ((flags & kFlagNamesHistory) != 0) decode(extension, zabd.history);
    if ((flags & kFlagNamesBranch) != 0) {
        decode(extension, zabd.branch);
        if (zabd.branch.timelines.empty() || zabd.branch.timelines.size() > kTimelinesMax) extension.fail();
    }
    return extension.failed() ? std::nullopt : std::optional(zabd);
}

std::string joined(const std::vector<std::string>& addresses) {
    std::string text;
    for (const auto& address : addresses) {
        if (!text.empty()) text += kBetweenAddresses;
        text += address;
    }
    return text;
}

Hello read_hello(StreamDecoder& in) {
    Hello hello;
    const auto version = in.get_long();
    if (version >= 0) {
        hello.server = version;
        return hello;
    }
    if (version != kHelloOneAddress && version != kHelloAddresses) in.fail();
    hello.server = in.get_long();
    const auto text = in.get_counted();
    if (in.whole() && text.value_or("").empty()) in.fail();
    if (!in.whole()) return hello;
    if (version == kHelloAddresses) {
        for (auto rest = *text; !rest.empty();)
            if (const auto one = take_until(kBetweenAddresses, rest); !one.empty()) hello.addresses.emplace_back(one);
    } else {
        hello.addresses.emplace_back(*text);
    }
    return hello;
}

}  // namespace

std::string encoded_notification(const Notification& notification) {
    std::string out;
    Encoder encoder(out);
    encode(encoder, notification.state);
    encode(encoder, notification.leader);
    encode(encoder, notification.zxid);
    encode(encoder, notification.round);
    encode(encoder, notification.epoch);
    encode(encoder, notification.version);
    encode(encoder, notification.config);
    if (const auto& zabd = notification.zabd) {
        encoder.put_raw(kExtensionMark);
        encoder.put_long(static_cast<std::int64_t>(zabd->ensemble));
        encoder.put_int((zabd->established ? kFlagEstablished : 0) | (zabd->misses_leader ? kFlagMissesLeader : 0) |
                        (zabd->asks ? kFlagAsks : 0) | (zabd->disk_full ? kFlagDiskFull : 0) |
                        (zabd->restored ? kFlagRestored : 0) | (zabd->earlier_data ? kFlagEarlierData : 0) |
                        (zabd->copied ? kFlagCopiedData : 0) | (zabd->branch.timelines.empty() ? 0 : kFlagNamesBranch) |
                        (zabd->history != HistoryId::kNone ? kFlagNamesHistory : 0) | zabd->priority << kPriorityShift |
                        zabd->remoteness << kRemotenessShift);
        if (zabd->history != HistoryId::kNone) encode(encoder, zabd->history);
        if (!zabd->branch.timelines.empty()) encode(encoder, zabd->branch);
    }
    return out;
}

std::optional<Notification> decode_notification(std::string_view payload) {
    Decoder in(payload);
    Notification notification;
    const auto state = in.get_int();
    if (!known_state(state)) return std::nullopt;
    notification.state = static_cast<PeerState>(state);
    notification.leader = in.get_long();
    notification.zxid = in.get_long();
    notification.round = in.get_long();
    notification.version = 0;
    if (payload.size() == kBytesWithoutEpoch) {
        notification.epoch = Zxid{static_cast<std::uint64_t>(notification.zxid)}.epoch();
    } else {
        notification.epoch = in.get_long();
        if (payload.size() != kBytesWithoutVersion) notification.version = in.get_int();
        if (notification.version >= kVersionWithConfig) {
            decode(in, notification.config);
            notification.zabd = read_extension(in);
        }
    }
    return in.failed() ? std::nullopt : std::optional(std::move(notification));
}

std::string encoded_hello(const Hello& hello) {
    ZABD_ASSERT(!hello.addresses.empty());
    const auto text = joined(hello.addresses);
    ZABD_ASSERT(!text.empty() && text.size() <= kHelloAddressBytesMax);
    std::string out;
    Encoder encoder(out);
    encoder.put_long(hello.addresses.size() == 1 ? kHelloOneAddress : kHelloAddresses);
    encoder.put_long(hello.server);
    encoder.put_counted(text);
    return out;
}

HelloOutcome decode_hello(std::string_view bytes) {
    StreamDecoder in(bytes, kHelloAddressBytesMax);
    auto hello = read_hello(in);
    if (in.status() == StreamDecoder::Status::kIncomplete) return {};
    if (!in.whole()) return {.kind = HelloOutcome::Kind::kMalformed, .hello = {}};
    return {.kind = HelloOutcome::Kind::kWhole, .hello = std::move(hello), .bytes = in.bytes()};
}

}  // namespace zabd::wire
