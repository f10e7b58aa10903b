// The messages on the election links: zab's notifications and heartbeats, and members' reports about their data.
//
// Format    A frame holds a heartbeat, a notification, a report, or a notification and then a report. Each notification
//           that is sent has a report, except zab::data_notice() and those for strangers. Of a frame with both, zab
//           gets the report first.
// Rules     A report names its sender. If we have dialled another server, nothing of the frame counts. A heartbeat has
//           the token of its quorum link instead.
// Time      Once in each zab::kReportInterval, zab gets this member's digests, to report and compare them.
// Errors    A malformed notification is ignored. So is a peer whose release is too old, with an event. It gets no votes
//           from us either, or it might elect a server that never hears of it.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "core/context.hpp"
#include "core/inputs.hpp"
#include "core/outputs.hpp"
#include "zab/events.hpp"

#include <set>
#include <string_view>

namespace zabd::core {

class ElectionMessages {
public:
    explicit ElectionMessages(const EnsembleContext& core) : core_(core) {}

    void on(const ElectionFrame& frame, Outputs& out);
    void on(const FilesChecked& checked) { corrupt_ = checked.corrupt; }
    void on(const PlaintextPort& port) { plaintext_ = port.open; }
    void send(const zab::SendNotification& send, Outputs& out) const;
    void send(const zab::SendReport& send, Outputs& out) const { send_frame(send.to, {}, out); }
    static void send(const zab::SendHeartbeat& send, Outputs& out);
    void report_if_due(Outputs& out);

private:
    static void send_notice(ServerId to, const wire::Notification& notice, bool stranger, Outputs& out);
    void send_frame(ServerId to, std::string_view notification, Outputs& out) const;

    EnsembleContext core_;
    Instant report_at_;
    std::set<ServerId> too_old_;  // by their last frame
    bool corrupt_ = false;        // this server's files
    bool plaintext_ = false;
};

}  // namespace zabd::core
