#include "admin/metrics/slow_requests.hpp"

#include "admin/json_text.hpp"
#include "base/text.hpp"
#include "server/system/server_log.hpp"

#include <nlohmann/json.hpp>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/rotating_file_sink.h>

#include <fstream>
#include <optional>
#include <utility>

namespace zabd::admin {
namespace {

constexpr std::size_t kFileBytesMax = 512 << 10;

std::string line_of(const SlowRequest& request) {
    const nlohmann::json line{{"at_ms", static_cast<std::int64_t>(request.at)},
                              {"session", request.session},
                              {"zxid", request.zxid},
                              {"detail", request.detail}};
    return json_text(line) + "\n";
}

std::optional<SlowRequest> parse(const std::string& text) {
    const auto line = parse_json(text);
    try {
        return SlowRequest{.at = WallTime{line.at("at_ms").get<std::int64_t>()},
                           .session = line.at("session"),
                           .zxid = line.at("zxid"),
                           .detail = line.at("detail")};
    } catch (const nlohmann::json::exception&) {
        return std::nullopt;
    }
}

}  // namespace

/// A rotating log of two files: a full file replaces the older one.
class SlowRequests::File {
public:
    explicit File(std::filesystem::path path) : path_(std::move(path)) {}

    [[nodiscard]] std::deque<SlowRequest> read() const {
        std::deque<SlowRequest> requests;
        for (const auto& path : {path_.string() + ".1", path_.string()}) {
            std::error_code error;
            if (std::filesystem::file_size(path, error) > 2 * kFileBytesMax) continue;  // not ours; or there is none
            std::ifstream lines(path);
            for (std::string line; std::getline(lines, line);) {
                if (auto request = parse(line)) requests.push_back(*std::move(request));
                if (requests.size() > kKeptMax) requests.pop_front();
            }
        }
        return requests;
    }

    void append(const std::string& line) {
        try {
            if (!sink_) open();
            sink_->log({spdlog::string_view_t{}, spdlog::level::info, line});
            sink_->flush();
            failing_ = false;
        } catch (const spdlog::spdlog_ex& error) {
            sink_.reset();  // after a failed rotation it has no file, and never opens one again
            if (!std::exchange(failing_, true))
                server::log_warning("slow requests: {}; keeping them in memory", error.what());
        }
    }

private:
    void open() {
        sink_.emplace(path_.string(), kFileBytesMax, 1);
        sink_->set_formatter(std::make_unique<spdlog::pattern_formatter>("%v", spdlog::pattern_time_type::utc, ""));
        sink_->log({spdlog::string_view_t{}, spdlog::level::info, "\n"});  // terminates a line torn by a crash
    }

    const std::filesystem::path path_;
    std::optional<spdlog::sinks::rotating_file_sink_st> sink_;  // opened with the first line
    bool failing_ = false;
};

SlowRequests::SlowRequests(std::filesystem::path path, DiskJobs& jobs)
    : jobs_(jobs), file_(std::make_unique<File>(std::move(path))) {}
SlowRequests::~SlowRequests() = default;

void SlowRequests::open() {
    auto stored = file_->read();
    const std::lock_guard lock(mutex_);
    while (stored.size() + kept_.size() > kKeptMax && !stored.empty()) stored.pop_front();
    kept_.insert(kept_.begin(), std::make_move_iterator(stored.begin()), std::make_move_iterator(stored.end()));
}

void SlowRequests::on_event(const core::Event& event, WallTime time) {
    if (event.kind != core::Event::Kind::kSlowRequest) return;
    SlowRequest request{
        .at = time, .session = hex(event.session), .zxid = hex(event.zxid), .detail = printable(event.detail)};
    jobs_.post([this, line = line_of(request)] { file_->append(line); });
    const std::lock_guard lock(mutex_);
    kept_.push_back(std::move(request));
    if (kept_.size() > kKeptMax) kept_.pop_front();
}

std::vector<SlowRequest> SlowRequests::until(WallTime time, std::size_t limit) const {
    std::vector<SlowRequest> found;
    const std::lock_guard lock(mutex_);
    for (auto request = kept_.rbegin(); request != kept_.rend() && found.size() < limit; ++request)
        if (request->at <= time) found.push_back(*request);
    return found;
}

}  // namespace zabd::admin
