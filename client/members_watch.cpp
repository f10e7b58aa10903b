#include "client/members_watch.hpp"

#include "client/call.hpp"
#include "client/error.hpp"
#include "client/request_maker.hpp"
#include "wire/jute.hpp"
#include "wire/requests.hpp"

#include <string_view>
#include <system_error>
#include <utility>

namespace zabd::client {

class MembersWatch::Read final : public Call {
public:
    explicit Read(std::shared_ptr<MembersWatch> watch) : watch_(std::move(watch)) {}
    void finish(std::error_code error, std::string_view body) override {
        const auto node = wire::decoded<wire::DataReply>(body);
        if (!error && node) watch_->text_ = node->data.value_or("");
        if (error == Errc::kOperationTimeout || error == Errc::kNotSent) watch_->read_due_ = true;
    }

private:
    std::shared_ptr<MembersWatch> watch_;
};

std::optional<std::string> MembersWatch::follow(Protocol& protocol, Instant now) {
    if (!protocol.established()) return std::nullopt;
    if (!std::exchange(listens_, true)) protocol.add_sink(*this);
    if (read_due_) read(protocol, now);
    return std::exchange(text_, std::nullopt);
}

void MembersWatch::read(Protocol& protocol, Instant now) {
    constexpr const char* kPath = "/zookeeper/config";
    Request request{.op = wire::OpCode::kGetData,
                    .frame = frame_of(0, wire::OpCode::kGetData, wire::ReadRequest{kPath, true}),
                    .path = kPath,
                    .watch_kind = WatchKind::kData,
                    .watch = weak_from_this()};
    if (protocol.refusal(request)) return;
    read_due_ = false;
    protocol.submit(std::move(request), std::make_unique<Read>(shared_from_this()), now);
}

}  // namespace zabd::client
