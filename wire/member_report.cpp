#include "wire/member_report.hpp"

#include "wire/jute.hpp"

namespace zabd::wire {
namespace {

constexpr std::string_view kReportMark = "zabd-rep";
constexpr std::size_t kReportEndBytes = 4 + kReportMark.size();

}  // namespace

std::string report_trailer(const MemberReport& report) {
    const auto bytes = encoded(report) + encoded(report.enforcing_tenants);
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
    report.too_old = in.failed();
    report.enforcing_tenants = decoded<std::vector<ServerId>>(in.rest()).value_or(std::vector<ServerId>());
    frame = frame.substr(0, end - length);
    return report;
}

}  // namespace zabd::wire
