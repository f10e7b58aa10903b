// One HTTP connection: reads its requests, and sends the handler's responses.
#pragma once

#include "net/http/http.hpp"
#include "net/http/parser.hpp"
#include "net/http/transport.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::http {

class Connection;

/// Shared by all connections of a server.
struct Shared {
    Options options;
    Handler handler;
    tls::Endpoint* tls = nullptr;  // valid while any connection is open
    bool paused = false;
    std::list<Connection*> evictable{};  // without a request, longest first
    std::list<Connection*> others{};
    std::shared_ptr<MemoryPool> memory = std::make_shared<MemoryPool>(MemoryPool{.wait_max = options.request_timeout});

    /// A permit for a connection, if need be that of an evicted one.
    [[nodiscard]] Permit admit();
    /// For a connection that cannot even be kept for its refusal: sends 503 if that needs no wait, and closes it.
    void turn_away(Descriptor socket) const;
};

class Connection final : public Stream, public Exchange, public std::enable_shared_from_this<Connection> {
public:
    enum class Arrival : std::uint8_t {
        kNew,
        kInherited,  // from another process, which may have answered on it
        kRefused,    // the limit on connections is reached, so the only answer is 503
    };
    Connection(boost::asio::io_context& io, std::shared_ptr<Shared> shared, const net::Accepted& accepted,
               Permit permit, Arrival arrival);
    ~Connection() override;
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    /// Serves the connection until it is closed.
    boost::asio::awaitable<void> run();
    void wake() override;
    void close();
    /// Closes the connection and returns its permit, unless a request is just arriving.
    [[nodiscard]] Permit evict();
    /// See Server::drain().
    [[nodiscard]] bool drain();
    /// nullopt: another process could not go on with this connection.
    [[nodiscard]] std::optional<Descriptor> release();

private:
    enum class Phase : std::uint8_t { kIdle, kHead, kBusy, kLingering, kClosed };
    /// Of the response to the last request.
    enum class Progress : std::uint8_t { kUnsent, kSending, kBetweenEvents, kSent };
    void enter(Phase phase);
    [[nodiscard]] std::list<Connection*>& list() const;
    [[nodiscard]] bool can_be_handed_over() const { return phase_ == Phase::kIdle && transport_.tls() == nullptr; }

    void begin_idling();
    boost::asio::awaitable<bool> handshake();
    boost::asio::awaitable<void> await_input();
    boost::asio::awaitable<bool> read_head();
    [[nodiscard]] Request take_request();
    boost::asio::awaitable<bool> answer();
    boost::asio::awaitable<bool> send(const Response& response);
    boost::asio::awaitable<void> send_refusal(unsigned status, std::string_view why);
    boost::asio::awaitable<void> send_stream(const Response& response);
    boost::asio::awaitable<bool> send_bytes(std::string_view bytes);
    void watch_for_hang_up();
    void report_failure(std::string_view why) const;

    // Stream and Exchange
    boost::asio::awaitable<void> write(std::string_view bytes) override;
    boost::asio::awaitable<bool> read_more(std::string& body, std::uint64_t bytes_max) override;
    [[nodiscard]] bool hung_up() override;
    [[nodiscard]] bool must_answer() const override { return shared_->paused; }
    boost::asio::awaitable<void> wait_until(Clock::time_point deadline) override;
    [[nodiscard]] std::shared_ptr<void>& attachment() override { return attachment_; }
    [[nodiscard]] bool has_responded() const override { return progress_ == Progress::kSent; }
    void interrupt(const Response& refusal) override;

    std::shared_ptr<Shared> shared_;
    Permit permit_;
    const bool refused_;
    Transport transport_;
    Parser parser_;
    std::string remote_address_;

    Phase phase_ = Phase::kIdle;
    std::list<Connection*>::iterator place_;  // in list()
    Clock::time_point idle_since_{};
    bool has_answered_;
    std::chrono::milliseconds idle_timeout_;  // of the wait for the next request
    bool body_begun_ = false;
    bool reusable_ = true;  // false: this response is the last
    bool hung_up_ = false;
    Progress progress_ = Progress::kSent;
    std::shared_ptr<void> attachment_;

    boost::asio::steady_timer wakeup_;
    bool woken_ = false;
    bool handler_waits_ = false;
    bool watches_ = false;  // for a hang-up
};

}  // namespace zabd::http
