// Decides when a client's frame is executed, and hands it to the part that executes it.
//
// When      A frame is executed on arrival if nothing of its client is held, no event waits for that client, and
//           availability.hpp and pacing.hpp allow it. Otherwise it is held, and executed in the client's turn.
// Order     A client's frames are executed in the order of their arrival, each after the client's events. Only a ping
//           overtakes: it reads nothing, and its reply names a zxid from before the events that wait.
// Where     The first frame goes to Handshakes, logins go to Authentication, and reads and writes to RequestOrder.
// Writes    that this server cannot take, for example for want of room in the log, become refusals in the same order.
// Alive     A request keeps its session alive, and so does a frame of an open client that is held.
#pragma once

#include "base/time.hpp"
#include "core/clients/authentication.hpp"
#include "core/clients/availability.hpp"
#include "core/clients/backlog.hpp"
#include "core/clients/client_state.hpp"
#include "core/clients/disconnector.hpp"
#include "core/clients/event_queues.hpp"
#include "core/clients/handshakes.hpp"
#include "core/clients/pacing.hpp"
#include "core/clients/read_only_mode.hpp"
#include "core/clients/replies.hpp"
#include "core/clients/request_order.hpp"
#include "core/clients/tenants.hpp"
#include "core/context.hpp"
#include "core/ensemble/member.hpp"
#include "core/inspect/loads.hpp"
#include "core/outputs.hpp"
#include "core/request.hpp"
#include "wire/error_codes.hpp"

#include <cstdint>
#include <string_view>

namespace zabd::core {

class Dispatcher {
public:
    /// They outlive this.
    struct Parts {
        Member& member;
        Disconnector& disconnector;
        ReadOnlyMode& read_only;
        Availability& availability;
        Authentication& authentication;
        Handshakes& handshakes;
        RequestOrder& order;
        Backlog& backlog;
        Pacing& pacing;
        Tenants& tenants;
        EventQueues& events;
        Replies& replies;
        Loads& loads;
    };
    Dispatcher(const CoreContext& core, const Parts& parts) : core_(core), parts_(parts) {}

    /// kNone: an ordinary request was answered or sent on its way, which makes nothing else possible. Most are.
    enum class Sequel : std::uint8_t { kNone, kAny };
    /// Executes the frame, or holds it. The client is not being closed.
    [[nodiscard]] Sequel receive(Client& client, std::string_view frame, Outputs& out);
    /// The client's socket has taken output.
    void note_reading(const Client& client);

    /// Serves clients in turn while the step has work left.
    void take_turns(Outputs& out);
    /// Clients still wanted a turn when take_turns() last ended.
    [[nodiscard]] bool turns_left_over() const { return turns_left_over_; }

private:
    void note_arrival(Client& client, std::string_view frame, Outputs& out);
    [[nodiscard]] bool may_overtake(Client& client, std::string_view frame, Outputs& out) const;
    /// True: it wants another turn.
    [[nodiscard]] bool take_turn(Client& client, Outputs& out);
    /// False: the session has ended.
    [[nodiscard]] bool touch(const Client& client);

    void dispatch(Client& client, std::string_view frame, Instant since, Outputs& out);
    void handle_request(Client& client, std::string_view frame, Instant since, Outputs& out);
    void handle_login(Client& client, const Request& request, Outputs& out);
    void handle_write(Client& client, const Request& request, Outputs& out);
    void handle_write_read_only(Client& client, const Request& request, Outputs& out);
    /// Answers at once, whatever waits, and closes the connection.
    void answer_last(Client& client, const Request& request, Zxid zxid, wire::ErrorCode error, Outputs& out);

    CoreContext core_;
    Parts parts_;
    bool turns_left_over_ = false;
};

}  // namespace zabd::core
