// The client for threads without Asio: the same operations under the same names. Each call waits for its reply.
//
//     BlockingClient client("127.0.0.1:2181");
//     client.create("/greeting", "hello");
//     std::cout << client.get("/greeting").data;
//
// Errors    Operations throw boost::system::system_error with the codes of error.hpp.
// Threads   Thread-safe. Requests are sent in the order of the calls. The client
//           has a thread of its own that keeps the session alive and must not be blocked. A call from a coroutine or
//           handler on that thread (see run()) throws std::logic_error.
// Use       close() and the destructor end the session, which takes at most a second. Calls that still wait fail with
//           kClosed. A watch may outlive the client, but then gets no more events.
//
// - In a forked child, calls fail with kClosed, and close() and destructors do nothing.
// - The recipes for this client are in recipes/blocking.hpp.
#pragma once

#include "client/client.hpp"
#include "client/client_thread.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::client {

/// A Watch whose next() blocks the calling thread.
class BlockingWatch {
public:
    BlockingWatch(BlockingWatch&&) noexcept;
    BlockingWatch& operator=(BlockingWatch&&) = delete;
    ~BlockingWatch();

    /// Waits for the next event; nullopt if none arrives within `timeout`. Throws if no event can arrive any more:
    /// kClosed, kSessionExpired, and the errors of is_auth_failure().
    std::optional<Event> next(Millis timeout);

private:
    friend class BlockingClient;
    BlockingWatch(std::shared_ptr<ClientThread> thread, Watch watch);

    OnClientThread<Watch> watch_;
};

class BlockingClient {
public:
    /// Waits for the session, as Client::connect() does.
    explicit BlockingClient(std::string_view connection_string, const Options& options = {});
    BlockingClient(const BlockingClient&) = delete;
    BlockingClient& operator=(const BlockingClient&) = delete;
    ~BlockingClient();

    /// Ends the session. Waiting and later calls fail with kClosed. Calling it twice is harmless.
    void close();

    Created create(std::string_view path, std::string_view data = {}, const CreateOptions& options = {});
    Stat set(std::string_view path, std::string_view data, const VersionOptions& options = {});
    void remove(std::string_view path, const VersionOptions& options = {});
    Stat set_acl(std::string_view path, const AclList& acl, const VersionOptions& options = {});
    /// Throws the error of the operation that failed. The exception's text names that operation; Client::multi() also
    /// returns the result of each one.
    std::vector<MultiResult> multi(const Multi& multi, const CallOptions& options = {});
    NodeData get(std::string_view path, const ReadOptions& options = {});
    std::optional<Stat> exists(std::string_view path, const ReadOptions& options = {});
    Children children(std::string_view path, const ReadOptions& options = {});
    NodeAcl get_acl(std::string_view path, const CallOptions& options = {});
    std::vector<MultiReadResult> multi_read(const MultiRead& reads, const CallOptions& options = {});
    std::int32_t count_descendants(std::string_view path, const CallOptions& options = {});
    std::vector<std::string> ephemerals(std::string_view path = "/", const CallOptions& options = {});
    std::vector<Id> who_am_i(const CallOptions& options = {});
    void sync(std::string_view path = "/", const CallOptions& options = {});
    void add_auth(std::string_view scheme, std::string_view auth, const CallOptions& options = {});
    NodeData reconfig(const Reconfig& change, const CallOptions& options = {});
    void remove_watches(std::string_view path, WatcherType type = WatcherType::kAny, const CallOptions& options = {});
    void ensure_path(std::string_view path);
    Created create_protected(std::string_view path, std::string_view data = {}, const CreateOptions& options = {});
    [[nodiscard]] BlockingWatch watch(std::string_view path, bool recursive = false,
                                      std::size_t capacity = kWatchCapacity);

    /// Runs a coroutine on the client's thread and waits for it.
    template <class T>
    T run(boost::asio::awaitable<T> work) {
        return thread_->run(std::move(work));
    }
    /// The asynchronous client. Await its operations with run(), on the client's thread.
    [[nodiscard]] Client& async();

    /// The client's thread, for objects that live on it.
    [[nodiscard]] const std::shared_ptr<ClientThread>& thread() const { return thread_; }

private:
    std::shared_ptr<ClientThread> thread_;
};

}  // namespace zabd::client
