#include "server/monitor/log_rate_limiter.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::server {
namespace {

constexpr std::string_view kOthers = "others";

}  // namespace

std::optional<std::string> LogRateLimiter::add(LogTopic kind, std::string_view subject, Instant now,
                                               const std::function<std::string()>& text) {
    auto& subjects = entries_[kind];
    auto found = subjects.find(subject);
    const bool shared = found == subjects.end() && subjects.size() >= kSubjectsMax;
    if (shared) found = subjects.find(kOthers);
    if (found != subjects.end()) {
        ++found->second.count;
        return std::nullopt;
    }
    auto line = text();
    subjects.emplace(shared ? kOthers : subject, Entry{.text = line, .logged = now, .shared = shared});
    return line;
}

std::vector<std::string> LogRateLimiter::due(Instant now) {
    std::vector<std::string> lines;
    for (auto& [kind, subjects] : entries_) {
        std::erase_if(subjects, [&](const auto& one) { return one.second.count == 0 && one.second.due(now); });
        for (auto& [subject, entry] : subjects) {
            if (!entry.due(now)) continue;
            const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(now - entry.logged).count();
            lines.push_back(fmt::format("{}; repeated={} seconds={}{}", entry.text, entry.count, seconds,
                                        entry.shared ? ", others included" : ""));
            entry.logged = now;
            entry.pause = std::min(2 * entry.pause, kPauseMax);
            entry.count = 0;
        }
    }
    return lines;
}

}  // namespace zabd::server
