// The watches of this server's clients, and their limits.
//
// Bounds    A connection watches Options::watches_max paths at most, and a tenant what its rule says. All watches
//           together take Options::watch_bytes_reserved, and what the state leaves of Options::state_bytes_max. A
//           request for a watch beyond any of these limits fails. If the state grows into the watches' memory, clients
//           are disconnected: this server cannot refuse what is committed.
// Time      The watches of a closed connection are removed in slices. Until then they count, and fire for nobody.
#pragma once

#include "core/clients/client_image.hpp"
#include "core/clients/client_state.hpp"
#include "core/clients/limiter.hpp"
#include "core/context.hpp"
#include "znode/watches.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string_view>
#include <vector>

namespace zabd::core {

class ClientWatches {
public:
    /// The references outlive this.
    ClientWatches(const CoreContext& core, znode::Watches& table, Limiter& limiter)
        : core_(core), table_(table), limiter_(limiter) {}

    [[nodiscard]] znode::Watches& table() { return table_; }
    /// False: a limit forbids it, and the hit is reported.
    [[nodiscard]] bool add(const Client& client, std::string_view path, znode::WatchKind kind, Outputs& out);
    /// Whether a client that has reconnected may set so many watches again. The caller adds
    /// them to the table. Tenants' limits do not forbid it: clients take no notice of the error, and would miss events.
    [[nodiscard]] bool may_set_again(const Client& client, std::size_t count, Outputs& out);

    /// All watches of the connection, for a hot restart.
    [[nodiscard]] std::vector<ClientImage::Watch> image_of(ConnectionId connection) const;
    /// Adds the watches that the connection had before a hot restart, whatever the limits.
    void adopt(ConnectionId connection, const std::vector<ClientImage::Watch>& watches);

    void drop(ConnectionId connection);
    [[nodiscard]] bool has_work() const { return !dropped_.empty() || table_.subtrees().is_behind(); }
    /// Removes dropped watches, and counts for new rules of subtrees, while work is left.
    void maintain();
    /// The watches take more memory than there is.
    [[nodiscard]] bool over_budget() const;
    /// The client with the most watches, if over_budget(); else nullptr.
    [[nodiscard]] Client* eviction_candidate(ClientMap& clients) const;

    /// The memory that all watches may take now.
    [[nodiscard]] std::uint64_t bytes_max() const;

private:
    CoreContext core_;
    znode::Watches& table_;
    Limiter& limiter_;
    struct Dropped {
        ConnectionId connection;
        Instant at;
    };
    std::deque<Dropped> dropped_;
};

}  // namespace zabd::core
