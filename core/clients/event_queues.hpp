// Watch events on their way from a transaction to the clients.
//
// Why       deleting a thousand nodes below a thousand recursive watches causes a million events. Writing them at once
//           would stop all clients and take much memory. So applying a transaction only notes which client gets which
//           event, and each client is sent its events in its turns, as fast as it reads.
// Format    a Fanout holds the frames of successive events, each once, and lists of them: one for each group of
//           persistent watches, and one for each event that fires standard watches. A client holds the lists that
//           concern it. So the cost is that of the events plus that of the watchers, not their product.
// Order     a client gets its events in the order in which they happened, each once. The caller sends all of them
//           before any reply that could show a later state.
// Bounds    When the queues are full, the caller disconnects the client that is furthest behind, if by over a second.
#pragma once

#include "base/time.hpp"
#include "core/clients/client_state.hpp"
#include "core/clients/lock_event.hpp"
#include "core/context.hpp"
#include "wire/frame_writer.hpp"
#include "znode/watches.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace zabd::core {

/// Events that are older when they are sent show that the server, or their client, cannot keep up.
inline constexpr Millis kEventsLate{1000};

/// Writes the frame of a watch event and returns its size.
std::size_t write_event(wire::EventType type, std::string_view path, Zxid zxid, wire::FrameWriter& writer);

struct Fanout {
    static constexpr std::uint32_t kEnd = 0xffffffff;
    struct Event {
        std::size_t begin = 0;  // in `frames`
        std::size_t size = 0;
        const wire::AclList* acl = nullptr;  // decides who may see it; nullptr: everyone may
        std::size_t path_size = 0;           // the path ends the frame. 0: the tenants need not be asked
        /// As it was when the event happened. A later grant, or the tenant's removal, must not show the event.
        std::shared_ptr<const znode::Tenant> tenant{};
    };
    struct Link {
        std::uint32_t event = 0;
        std::uint32_t next = kEnd;
    };

    Zxid before;  // the state that does not show any of the events yet
    Instant since{};
    znode::Tenants::Edition edition{};  // at the first event
    std::string frames{};
    std::vector<Event> events{};
    std::vector<Link> links{};
    std::map<AclId, znode::SharedAcl> acls{};  // the node may be gone, and its list with it
    std::size_t bytes = 0;                     // in memory, roughly
};

class EventQueues {
public:
    /// The references outlive this.
    EventQueues(const CoreContext& core, ClientMap& clients, znode::Watches& watches)
        : core_(core), clients_(clients), watches_(watches) {}

    /// Fires the watches of StateMachine::changes(). Returns the clients that had no event waiting and have one now; valid
    /// until the next call.
    [[nodiscard]] const std::vector<Client*>& add(const Applied& applied);
    /// The same for lock watches. `before`: the last state that does not show the events.
    [[nodiscard]] const std::vector<Client*>& add(const std::vector<LockEvent>& events, Zxid before);
    /// Appends the frames of the client's oldest events, those of one Fanout. Returns how many they are.
    [[nodiscard]] std::size_t drain_oldest(Client& client, std::string& bytes);
    void drop(Client& client);
    /// Later events go into another Fanout.
    void seal();

    [[nodiscard]] bool empty() const { return lists_queued_ == 0; }
    [[nodiscard]] std::size_t bytes() const { return bytes_ + lists_queued_ * sizeof(EventList); }
    /// The client with the oldest event that waits; nullptr if none does. O(clients).
    [[nodiscard]] Client* furthest_behind() const;

private:
    struct List {
        std::uint32_t last_link = 0;
        std::size_t watchers = 0;
    };

    /// For the watchers in fired_.
    void notify(const znode::Trigger& trigger, Zxid before, Zxid zxid);
    void add_event(const znode::Trigger& trigger, Zxid before, Zxid zxid);
    /// A copy of the tenant that has the path now; nullptr if none has.
    [[nodiscard]] std::shared_ptr<const znode::Tenant> share_tenant(std::string_view path);
    [[nodiscard]] std::uint32_t add_link();
    /// Returns how many watchers the audience has.
    std::size_t notify_group(znode::Watches::WatcherGroup group);
    void push_list(ConnectionId connection, std::uint32_t first_link);
    void count(std::size_t bytes);
    void pop_list(Client& client);

    CoreContext core_;
    ClientMap& clients_;
    znode::Watches& watches_;

    std::shared_ptr<Fanout> open_;  // events are still added to it
    std::uint64_t revision_ = 0;    // of the watches, to which lists_ belong
    boost::unordered_flat_map<znode::Watches::WatcherGroup, List> lists_;
    std::size_t bytes_ = 0;            // of all fanouts
    std::size_t lists_queued_ = 0;     // of all clients
    znode::Tenants::Edition edition_;  // to which copies_ belong
    boost::unordered_flat_map<const znode::Tenant*, std::shared_ptr<const znode::Tenant>> copies_;

    // Scratch.
    znode::Watches::Fired fired_;
    std::vector<Client*> begun_;
    std::vector<std::uint32_t> chosen_;
};

}  // namespace zabd::core
