#include "programs/zabctl/shell/line_source.hpp"

#include "base/plain_text.hpp"
#include "client/as_value.hpp"
#include "programs/zabctl/command_failure.hpp"
#include "programs/zabctl/shell/line_editor.hpp"

#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/read_until.hpp>
#include <unistd.h>

#include <cstdio>
#include <utility>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;
constexpr std::size_t kLineBytesMax = 16 << 20;

class PlainLines : public LineSource {
public:
    explicit PlainLines(EventLoop& loop) : loop_(loop), input_(loop.io(), ::dup(STDIN_FILENO)) {}

    std::optional<std::string> read(const std::string&) override {
        std::optional<std::string> line;
        try {
            loop_.complete(read_line(line));
        } catch (const boost::system::system_error&) {  // a signal or a read error: end of the input
            return std::nullopt;
        }
        return line;
    }

    void print(std::string_view lines) override {
        std::fwrite(lines.data(), 1, lines.size(), stdout);
        std::fputs("\n", stdout);
        std::fflush(stdout);
    }

    void remember(const std::string&) override {}
    [[nodiscard]] bool interactive() const override { return false; }

private:
    asio::awaitable<void> read_line(std::optional<std::string>& line) {
        const auto buffer = asio::dynamic_buffer(pending_, kLineBytesMax);
        const auto [error, size] = co_await asio::async_read_until(input_, buffer, '\n', client::kAsValue);
        if (error == asio::error::not_found) throw Failure(kUsage, "a line of standard input has more than 16 MiB");
        if (error && (error != asio::error::eof || pending_.empty())) co_return;  // half a line may be another command
        const auto length = error ? pending_.size() : size - 1;
        auto text = plain_line(pending_.substr(0, length), std::exchange(at_start_, false));
        if (!text) throw Failure(kUsage, "standard input " + text.error().where);
        pending_.erase(0, length + 1);
        line = *std::move(text);
    }

    EventLoop& loop_;
    asio::posix::stream_descriptor input_;
    std::string pending_;
    bool at_start_ = true;
};

}  // namespace

std::unique_ptr<LineSource> open_line_source(EventLoop& loop, Complete complete) {
    if (::isatty(STDIN_FILENO) && ::isatty(STDOUT_FILENO)) {
        return std::make_unique<LineEditor>(loop, std::move(complete));
    }
    return std::make_unique<PlainLines>(loop);
}

}  // namespace zabd::zabctl
