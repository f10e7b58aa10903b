// An ephemeral node that is created again when its session expires or when another client deletes it.
//
//     PersistentEphemeral flag(client, "/status/db1", "ready");
//     co_await flag.established();
//     co_await flag.set_data("draining");
//     co_await flag.close();
//
// Format    An ephemeral node at `path`. Missing parents are created as persistent nodes. As for Curator's
//           PersistentNode (PersistentEphemeralNode), without a number in its name.
// Rules     As long as this object lives and the client has a session, the node is created as soon as a watch event
//           shows that it is missing. There is no polling. If it is deleted again and again, pauses grow up to a second.
// Errors    If a reply is lost, the client reads the node to find out what happened. After retryable errors it
//           retries, with exponential backoff. Any other error (kNoAuth, kNodeExists, ...) stops it, and established()
//           and set_data() throw that error. If no call waits, it goes to Options::on_background_error.
// Use       It works in the background on the client's executor. If it outlives the client, it stops with kClosed.
//           close() deletes the node and waits until it is gone. The destructor does the same without waiting.
//
// If another session owns the node at `path`, this object waits for the node's end, because that owner may be alive.
// Leftover::kReplace replaces the node instead, unless a successor has taken the path while our session was expired.
// If its node is replaced while its session lives, it reports kNodeExists, and comes back once the other node is gone.
// It never takes the path back by force. An object that at first finds a node which is not ephemeral stops with that
// error.
// Objects of one client share the node. It has the data that were given last, and stays until all of them are closed.
#pragma once

#include "client/client.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/system/error_code.hpp>

#include <cstdint>
#include <memory>
#include <string>

namespace zabd::recipes {

enum class Leftover : std::uint8_t { kReplace, kWait };

class PersistentEphemeral {
public:
    PersistentEphemeral(const client::Handle& client, std::string path, std::string data = {},
                        Leftover leftover = Leftover::kWait, client::AclList acl = {});
    PersistentEphemeral(PersistentEphemeral&&) noexcept;
    PersistentEphemeral& operator=(PersistentEphemeral&&) noexcept;
    ~PersistentEphemeral();

    /// Waits until the node exists with the latest data. Throws kClosed after close().
    boost::asio::awaitable<void> established();
    /// Whether the node exists, as far as this client knows. False while the connection is down.
    [[nodiscard]] bool present() const;
    /// Changes the node's data, and waits until they are written. A node that is created again gets these data too.
    /// If the server refuses them, the former data stay.
    boost::asio::awaitable<void> set_data(std::string data);
    /// From now on, also restores the data when somebody else overwrites them.
    void guard_data();
    /// Deletes the node, and returns when it is gone. Cancelling ends only the wait. A second call has no effect.
    /// Throws kNoAuth if an ACL forbids the deletion.
    boost::asio::awaitable<void> close();

    [[nodiscard]] const std::string& path() const;
    /// The data that this object wants.
    [[nodiscard]] std::string data() const;
    /// The error that has stopped it, or kNodeExists while another node has replaced its own. established() and
    /// set_data() throw it.
    [[nodiscard]] boost::system::error_code failure() const;
    /// Whether failure() is final.
    [[nodiscard]] bool stopped() const;

private:
    friend class ServiceRegistry;
    enum class Content : std::uint8_t { kAny, kServiceInstance };
    PersistentEphemeral(const client::Handle& client, const std::string& path, std::string data, Leftover leftover,
                        client::AclList acl, Content content);

    struct Share;
    std::unique_ptr<Share> share_;
};

}  // namespace zabd::recipes
