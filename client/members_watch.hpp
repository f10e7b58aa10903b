// Reads /zookeeper/config, and again whenever it may have changed. For Options::follow_members.
//
// Effects   Protocol calls the watch in the middle of its work, so the callbacks only record what happened. follow()
//           acts on it.
// Use       It belongs to a shared_ptr. From its first read on it is a sink of one Protocol, and must live as long as
//           that Protocol gets inputs.
#pragma once

#include "base/time.hpp"
#include "client/protocol.hpp"
#include "client/types.hpp"
#include "client/watch_registry.hpp"

#include <memory>
#include <optional>
#include <string>

namespace zabd::client {

class MembersWatch final : public EventSink, public std::enable_shared_from_this<MembersWatch> {
public:
    /// Call it after each input of `protocol`. Submits a read if one is due, and returns each text that was read once.
    [[nodiscard]] std::optional<std::string> follow(Protocol& protocol, Instant now);

    void on_event(const Event&) override { read_due_ = true; }

private:
    class Read;

    void read(Protocol& protocol, Instant now);

    bool listens_ = false;
    bool read_due_ = true;
    std::optional<std::string> text_;  // that was read, and is not returned yet
};

}  // namespace zabd::client
