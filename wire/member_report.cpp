#include "wire/member_report.hpp"

#include "wire/jute.hpp"

#include <algorithm>

namespace zabd::wire {
namespace {

constexpr std::string_view kReportMark = "zabd-rep";
constexpr std::size_t kReportEndBytes = 4 + kReportMark.size();

}  // namespace

std::string report_trailer(const MemberReport& report) {
    auto bytes = encoded(report) + encoded(report.memory) + encoded(report.takes_messages) +
                 encoded(report.memory.reach) + encoded(report.checks_czxids);
    const auto add_id = [&](ServerId id) { bytes += encoded(static_cast<std::int32_t>(id)); };
    if (report.ids) {
        add_id(report.ids->sender);
        add_id(report.ids->receiver);
        bytes += encoded(static_cast<std::int32_t>(report.with_keeper_operations.size()));
        std::ranges::for_each(report.with_keeper_operations, add_id);
        bytes += encoded(report.plaintext);
        if (report.timing) bytes += encoded(*report.timing);
    }
    return bytes + encoded(static_cast<std::int32_t>(bytes.size())) + std::string(kReportMark);
}

std::optional<MemberReport> cut_report(std::string_view& frame) {
    if (frame.size() < kReportEndBytes || !frame.ends_with(kReportMark)) return std::nullopt;
    const auto end = frame.size() - kReportEndBytes;
    const auto length = load_big_endian<std::uint32_t>(frame.data() + end);
    if (length > end) return std::nullopt;
    Decoder in(frame.substr(end - length, length));
    MemberReport report;
    decode(in, report);
    if (in.failed()) return std::nullopt;
    decode(in, report.memory);  // zeros if these are missing
    decode(in, report.takes_messages);
    decode(in, report.memory.reach);
    decode(in, report.checks_czxids);
    const MemberReport::Ids ids{static_cast<ServerId>(in.get_int()), static_cast<ServerId>(in.get_int())};
    if (!in.failed()) report.ids = ids;
    for (auto left = in.get_count(sizeof(std::int32_t)).value_or(0); left != 0; --left)
        report.with_keeper_operations.push_back(static_cast<ServerId>(in.get_int()));
    decode(in, report.plaintext);
    decode(in, report.timing.emplace());
    if (in.failed()) report.timing.reset();
    frame = frame.substr(0, end - length);
    return report;
}

}  // namespace zabd::wire
