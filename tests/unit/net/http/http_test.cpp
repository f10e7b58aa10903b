// The server with real sockets, in the test's own thread.
#include "net/http/http.hpp"

#include "tests/catch.hpp"
#include "tests/waiting.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>

#include <chrono>
#include <functional>
#include <stdexcept>
#include <string>
#include <vector>

namespace zabd::http {

using namespace std::chrono_literals;
namespace asio = boost::asio;
using asio::ip::tcp;

namespace {

constexpr auto kGet = "GET /a HTTP/1.1\r\nHost: a\r\n\r\n";

Response text(std::string body) {
    Response response;
    response.content_type = "text/plain";
    response.body = std::move(body);
    return response;
}

class Loopback {
public:
    explicit Loopback(http::Handler handler, Options options = {})
        : server(io, completed(std::move(options)), std::move(handler)) {
        REQUIRE(server.listen("127.0.0.1", 0));
    }

    [[nodiscard]] bool until(const std::function<bool()>& holds) { return waiting::run_until(io, holds); }

    tcp::socket connect(const std::string& bytes = "") {
        tcp::socket client{clients};
        client.connect({asio::ip::make_address("127.0.0.1"), server.port()});
        asio::write(client, asio::buffer(bytes));
        client.non_blocking(true);
        return client;
    }

    /// All that comes until the server has nothing more to say.
    std::string rest(tcp::socket& client) {
        std::string received;
        REQUIRE(until([&] { return !read_some(client, received); }));
        return received;
    }
    std::string ask(const std::string& bytes) {
        auto client = connect(bytes);
        client.shutdown(tcp::socket::shutdown_send);
        return rest(client);
    }

    /// Sends the bytes, and returns what comes until it ends with `end`.
    std::string exchange(tcp::socket& client, const std::string& bytes, std::string_view end = "127.0.0.1 ") {
        asio::write(client, asio::buffer(bytes));
        std::string received;
        REQUIRE(until([&] { return !read_some(client, received) || received.ends_with(end); }));
        return received;
    }

    /// False: the server has closed.
    static bool read_some(tcp::socket& client, std::string& received) {
        std::vector<char> buffer(1 << 16);
        boost::system::error_code error;
        const auto size = client.read_some(asio::buffer(buffer), error);
        received.append(buffer.data(), size);
        return !error || error == asio::error::would_block;
    }

    asio::io_context io{1};
    asio::io_context clients;
    std::vector<std::string> failures;
    Server server;

private:
    Options completed(Options options) {
        options.on_failure = [this](std::string_view why) { failures.emplace_back(why); };
        return waiting::without_default(std::move(options), &Options::request_timeout, &Options::write_timeout,
                                        &Options::bare_idle_timeout);
    }
};

asio::awaitable<Response> echo(Request request) {
    co_await request.read_body();
    co_return text(request.method + " " + request.path + " " + request.remote_address + " " + request.body);
}

std::string status_line(const std::string& answer) { return answer.substr(0, answer.find("\r\n")); }
std::string body_of(const std::string& answer) { return answer.substr(answer.find("\r\n\r\n") + 4); }

}  // namespace

TEST_CASE("a request is answered", "[net][http]") {
    Loopback loopback{echo};
    const auto answer = loopback.ask("POST /a%20b HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\nhi");
    CHECK(status_line(answer) == "HTTP/1.1 200 OK");
    CHECK(body_of(answer) == "POST /a b 127.0.0.1 hi");
    CHECK(answer.contains("\r\nConnection: keep-alive\r\n"));
    CHECK(answer.find("\r\nContent-Type: text/plain\r\n") != std::string::npos);
    CHECK(answer.find("\r\nContent-Length: 22\r\n") != std::string::npos);
    CHECK(answer.find("\r\nDate: ") != std::string::npos);
}

TEST_CASE("a connection is kept if the client wants it and the request has ended", "[net][http]") {
    struct Case {
        std::string first;
        bool kept;
    };
    const auto c = GENERATE(values<Case>({
        {"GET / HTTP/1.1\r\nHost: a\r\n\r\n", true},
        {"HEAD / HTTP/1.1\r\nHost: a\r\n\r\n\r\n", true},
        {"PUT / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n0\r\n\r\n", true},
        {"GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n", true},
        {"GET / HTTP/1.0\r\n\r\n", false},
        {"GET / HTTP/1.1\r\nHost: a\r\nConnection: Close\r\n\r\n", false},
        {"GET /% HTTP/1.1\r\nHost: a\r\n\r\n", false},
        {"PUT /unread HTTP/1.1\r\nHost: a\r\nContent-Length: 1000\r\n\r\n", false},
    }));
    CAPTURE(c.first);
    Loopback loopback{[](Request request) -> asio::awaitable<Response> { co_return text(request.path); }};
    const auto answer = loopback.ask(c.first + kGet);
    CHECK(answer.ends_with("\r\n\r\n/a") == c.kept);
    CHECK(answer.contains("\r\nConnection: close\r\n") != c.kept);
}

TEST_CASE("an idle connection is closed after its timeout", "[net][http]") {
    Options options;
    options.idle_timeout = 50ms;
    Loopback loopback{echo, options};
    auto client = loopback.connect(kGet);
    CHECK(status_line(loopback.rest(client)) == "HTTP/1.1 200 OK");
}

TEST_CASE("only after a bare first request is a connection closed early", "[net][http]") {
    const auto with = [](std::string header) { return "GET /a HTTP/1.1\r\nHost: a\r\n" + header + "\r\n\r\n"; };
    const auto first = GENERATE_COPY(with("Connection: keep-alive"), with("User-Agent: curl"),
                                     with("Accept-Encoding: identity"), std::string(kGet) + kGet);
    CAPTURE(first);
    Options options;
    options.idle_timeout = GENERATE(0ms, waiting::kOutOfReach);
    options.bare_idle_timeout = 20ms;
    Loopback loopback{echo, options};
    auto kept = loopback.connect();
    loopback.exchange(kept, first);

    auto bare = loopback.connect(with("Authorization: Bearer t"));
    CHECK(status_line(loopback.rest(bare)) == "HTTP/1.1 200 OK");
    CHECK(loopback.exchange(kept, "GET /b HTTP/1.0\r\n\r\n", "/b 127.0.0.1 ").ends_with("/b 127.0.0.1 "));
}

TEST_CASE("a waiting handler is woken by a hang-up, and loses no pipelined request", "[net][http]") {
    bool waits = false;
    Loopback loopback{[&](Request request) -> asio::awaitable<Response> {
        waits = true;
        while (!request.exchange->hung_up()) co_await request.exchange->wait_until(Exchange::Clock::time_point::max());
        co_return text(request.path);
    }};
    auto client = loopback.connect("GET /first HTTP/1.1\r\nHost: a\r\n\r\n");
    REQUIRE(loopback.until([&] { return waits; }));
    asio::write(client, asio::buffer(std::string(kGet)));
    client.shutdown(tcp::socket::shutdown_send);
    const auto answers = loopback.rest(client);
    CHECK(body_of(answers).starts_with("/first"));
    CHECK(answers.ends_with("/a"));
}

TEST_CASE("requests wait during a pause, for this server or the next", "[net][http]") {
    Loopback loopback{echo};
    auto kept = loopback.connect();
    loopback.exchange(kept, kGet);
    loopback.server.pause();
    asio::write(kept, asio::buffer(std::string(kGet)));
    auto fresh = loopback.connect(kGet);
    loopback.io.restart();
    loopback.io.poll();
    CHECK(loopback.server.drain());
    CHECK(kept.available() + fresh.available() == 0);
    Server next{loopback.io, {}, echo};
    const bool hands_over = GENERATE(false, true);
    if (hands_over) REQUIRE(next.inherit(loopback.server.stop()));
    (hands_over ? next : loopback.server).resume();
    for (auto* client : {&kept, &fresh}) CHECK(status_line(loopback.exchange(*client, "")) == "HTTP/1.1 200 OK");
}

TEST_CASE("HEAD is answered without a body, but with its length", "[net][http]") {
    Loopback loopback{echo};
    const auto answer = loopback.ask("HEAD /a HTTP/1.1\r\nHost: a\r\n\r\n");
    CHECK(answer.find("\r\nContent-Length: 18\r\n") != std::string::npos);
    CHECK(body_of(answer).empty());
}

TEST_CASE("a client that asks whether it may go on is told so", "[net][http]") {
    Loopback loopback{echo};
    auto client = loopback.connect("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\nExpect: 100-continue\r\n\r\n");
    std::string received;
    REQUIRE(loopback.until([&] { return Loopback::read_some(client, received) && received.ends_with("\r\n\r\n"); }));
    CHECK(received == "HTTP/1.1 100 Continue\r\n\r\n");
    CHECK(body_of(loopback.exchange(client, "ok", " ok")) == "POST / 127.0.0.1 ok");
}

TEST_CASE("what a handler throws is answered with 500 and told to the log, not to the client", "[net][http]") {
    Loopback loopback{[](Request) -> asio::awaitable<Response> {
        throw std::runtime_error("the details");
        co_return Response{};
    }};
    const auto answer = loopback.ask(kGet);
    CHECK(status_line(answer) == "HTTP/1.1 500 Internal Server Error");
    CHECK(answer.find("details") == std::string::npos);
    CHECK(loopback.failures == std::vector<std::string>{"the details"});
}

TEST_CASE("so it is with what is thrown and is no exception", "[net][http]") {
    struct Whatever {};
    Loopback loopback{[](Request request) -> asio::awaitable<Response> {
        if (request.path == "/now") throw Whatever{};
        auto response = text("");
        response.stream = [](Stream& out) -> asio::awaitable<void> {
            co_await out.write("half");
            throw Whatever{};
        };
        co_return response;
    }};
    CHECK(status_line(loopback.ask("GET /now HTTP/1.1\r\nHost: a\r\n\r\n")) == "HTTP/1.1 500 Internal Server Error");
    CHECK(body_of(loopback.ask(kGet)) == "4\r\nhalf\r\n");
    CHECK(loopback.failures.size() == 2);
}

TEST_CASE("a header that would break out of its line is never sent", "[net][http]") {
    Loopback loopback{[](Request) -> asio::awaitable<Response> {
        auto response = text("");
        response.headers.emplace_back("X-Name", "a\r\nSet-Cookie: b");
        co_return response;
    }};
    const auto answer = loopback.ask(kGet);
    CHECK(status_line(answer) == "HTTP/1.1 500 Internal Server Error");
    CHECK(answer.find("Set-Cookie") == std::string::npos);
}

TEST_CASE("a body that is written as it comes goes out in chunks", "[net][http]") {
    Loopback loopback{[](Request) -> asio::awaitable<Response> {
        auto response = text("");
        response.stream = [](Stream& out) -> asio::awaitable<void> {
            co_await out.write("first ");
            co_await out.write("");
            const std::string second(17, 'x');
            co_await out.write(second);
        };
        co_return response;
    }};
    const auto answer = loopback.ask(kGet);
    CHECK(answer.find("\r\nTransfer-Encoding: chunked\r\n") != std::string::npos);
    CHECK(body_of(answer) == "6\r\nfirst \r\n11\r\nxxxxxxxxxxxxxxxxx\r\n0\r\n\r\n");
    // HTTP/1.0 knows no chunks: its body ends with the connection.
    const auto old = loopback.ask("GET / HTTP/1.0\r\n\r\n");
    CHECK(body_of(old) == "first xxxxxxxxxxxxxxxxx");
}

TEST_CASE("a stream that breaks off has no end", "[net][http]") {
    Loopback loopback{[](Request) -> asio::awaitable<Response> {
        auto response = text("");
        response.stream = [](Stream& out) -> asio::awaitable<void> {
            co_await out.write("half");
            throw std::runtime_error("broke");
        };
        co_return response;
    }};
    CHECK(body_of(loopback.ask(kGet)) == "4\r\nhalf\r\n");
    CHECK(loopback.failures == std::vector<std::string>{"broke"});
}

TEST_CASE("a stream is held back by a client that does not read, and ends when it goes", "[net][http]") {
    std::size_t written = 0;
    bool ended = false;
    Loopback loopback{[&](Request) -> asio::awaitable<Response> {
        auto response = text("");
        response.stream = [&](Stream& out) -> asio::awaitable<void> {
            struct End {
                bool& flag;
                ~End() { flag = true; }
            } end{ended};
            const std::string piece(1 << 16, 'x');
            for (;;) {
                co_await out.write(piece);
                written += piece.size();
            }
        };
        co_return response;
    }};
    auto client = loopback.connect(kGet);
    std::size_t before = 1;
    REQUIRE(loopback.until([&] {  // no more is taken
        loopback.io.restart();
        loopback.io.run_for(50ms);
        return written != 0 && std::exchange(before, written) == written;
    }));
    CHECK(written < 64 << 20);
    CHECK_FALSE(ended);
    client.close();
    CHECK(loopback.until([&] { return ended; }));
}

TEST_CASE("who takes too long is cut off", "[net][http]") {
    Options options;
    options.request_timeout = 150ms;
    options.write_timeout = 150ms;
    SECTION("with its request") {
        Loopback loopback{echo, options};
        auto client = loopback.connect("GET / HTTP/1.1\r\nHost:");
        const auto start = std::chrono::steady_clock::now();
        CHECK(loopback.rest(client).empty());
        CHECK(std::chrono::steady_clock::now() - start >= 100ms);
    }
    SECTION("with every byte of it") {
        options.head_bytes_max = 64 << 20;
        Loopback loopback{echo, options};
        auto client = loopback.connect("GET / HTTP/1.1\r\nX: ");
        std::string received;
        CHECK(loopback.until([&] {
            boost::system::error_code gone;
            client.write_some(asio::buffer("x", 1), gone);
            return gone || !Loopback::read_some(client, received);
        }));
        CHECK(received.empty());
    }
    SECTION("with reading the answer") {
        options.request_timeout = waiting::kOutOfReach;
        options.capacity = std::make_shared<Capacity>(Capacity::Share{.connections = 1});
        Loopback loopback{[](Request request) -> asio::awaitable<Response> {
                              co_return text(std::string(request.path == "/a" ? 64 << 20 : 0, 'x'));
                          },
                          options};
        auto client = loopback.connect(kGet);
        REQUIRE(loopback.until([&] {  // its place is free again
            return status_line(loopback.ask("GET /b HTTP/1.1\r\nHost: a\r\n\r\n")) == "HTTP/1.1 200 OK";
        }));
        CHECK(loopback.rest(client).size() < 64 << 20);
    }
}

TEST_CASE("a body that is too large is refused so that the client can read why", "[net][http]") {
    Options options;
    options.body_bytes_max = 1000;
    Loopback loopback{echo, options};
    auto client = loopback.connect("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 100000\r\n\r\n");
    boost::system::error_code ignored;
    const std::string body(100'000, 'x');
    client.write_some(asio::buffer(body), ignored);
    CHECK(status_line(loopback.rest(client)) == "HTTP/1.1 413 Payload Too Large");
}

TEST_CASE("beyond the number of connections, one more is told so", "[net][http]") {
    Options options;
    options.capacity = std::make_shared<Capacity>(Capacity::Share{.connections = 2});
    Loopback loopback{echo, options};
    const std::string busy = "PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\n";
    auto one = loopback.connect(busy);
    auto two = loopback.connect(busy);
    auto three = loopback.connect();
    CHECK(status_line(loopback.rest(three)) == "HTTP/1.1 503 Service Unavailable");
    three.close();
    one.close();
    REQUIRE(loopback.until([&] { return status_line(loopback.ask(kGet)) == "HTTP/1.1 200 OK"; }));
}

TEST_CASE("a new connection replaces the one that has been idle longest", "[net][http]") {
    Options options;
    options.capacity = std::make_shared<Capacity>(Capacity::Share{.connections = 2});
    Loopback loopback{echo, options};
    auto recent = loopback.connect();
    auto oldest = loopback.connect();
    loopback.exchange(oldest, kGet + std::string(GENERATE("", "GET /half")));
    loopback.exchange(recent, kGet);
    CHECK(status_line(loopback.ask(kGet)) == "HTTP/1.1 200 OK");
    CHECK(loopback.rest(oldest).empty());
    CHECK(status_line(loopback.exchange(recent, kGet)) == "HTTP/1.1 200 OK");
}

TEST_CASE("waiting reads leave room for locks and other requests, and the loan is repaid", "[net][http]") {
    const std::size_t lendable = GENERATE(0, 884);
    Capacity::Loan lent;
    const auto capacity = std::make_shared<Capacity>(Capacity::Share{.connections = 16}, [&](auto loan, bool) {
        if (loan.connections <= lendable) lent = loan;
        return lent == loan;
    });
    std::vector<Permit> held;
    const auto take_all = [&](Capacity::Use use) {
        while (auto permit = capacity->try_acquire(use)) held.push_back(permit);
        return capacity->in_use(use);
    };
    CHECK(take_all(Capacity::Use::kWaitingRead) == (lendable == 0 ? 4 : 792));
    CHECK(take_all(Capacity::Use::kWaitingLock) == 8);
    CHECK(take_all(Capacity::Use::kConnection) == 16 + lendable);
    held.clear();
    CHECK(lent == Capacity::Loan{});
}

TEST_CASE("idle sessions give way to a connection, but not to another session", "[net][http]") {
    const auto capacity = std::make_shared<Capacity>(
        Capacity::Share{.connections = 0}, [](auto loan, bool) { return loan.connections + loan.sessions <= 2; });
    CHECK_FALSE(capacity->try_acquire_session(2));
    std::vector<Permit> idle{capacity->try_acquire_session(1), capacity->try_acquire_session(0)};
    REQUIRE(capacity->in_use(Capacity::Use::kSession) == 2);
    capacity->on_shortage([&] { return !std::exchange(idle, {}).empty(); });
    CHECK_FALSE(capacity->try_acquire(Capacity::Use::kSession));
    CHECK(capacity->try_acquire(Capacity::Use::kConnection));
    CHECK(idle.empty());
}

TEST_CASE("stop ends what there is", "[net][http]") {
    bool ended = false;
    Loopback loopback{[&](Request) -> asio::awaitable<Response> {
        auto response = text("");
        response.stream = [&](Stream& out) -> asio::awaitable<void> {
            struct End {
                bool& flag;
                ~End() { flag = true; }
            } end{ended};
            for (;;) {
                co_await out.write("tick\n");
                asio::steady_timer timer{co_await asio::this_coro::executor, 5ms};
                co_await timer.async_wait(asio::use_awaitable);
            }
        };
        co_return response;
    }};
    auto busy = loopback.connect(kGet);
    auto idle = loopback.connect();
    std::string received;
    REQUIRE(
        loopback.until([&] { return Loopback::read_some(busy, received) && received.find("tick") != received.npos; }));
    const auto port = loopback.server.port();
    loopback.server.stop();
    CHECK(loopback.rest(idle).empty());
    CHECK(loopback.until([&] { return ended; }));
    tcp::socket late{loopback.clients};
    boost::system::error_code refused;
    late.connect({asio::ip::make_address("127.0.0.1"), port}, refused);
    CHECK(refused == asio::error::connection_refused);
}

TEST_CASE("an address or certificate that cannot be used is told", "[net][http]") {
    asio::io_context io{1};
    Server one{io, {}, echo};
    REQUIRE(one.listen("127.0.0.1", 0));
    Server two{io, {}, echo};
    const auto taken = two.listen("127.0.0.1", one.port());
    REQUIRE_FALSE(taken);
    CHECK(taken.error().code == ErrorKind::kInUse);
    CHECK(taken.error().where.find(std::to_string(one.port())) != std::string::npos);

    Options options;
    options.tls.emplace().tls.key_store.location = "/nowhere.pem";
    Server three{io, options, echo};
    const auto no_key = three.listen("127.0.0.1", 0);
    REQUIRE_FALSE(no_key);
    CHECK(no_key.error().code == ErrorKind::kBadConfig);
    CHECK(no_key.error().where.starts_with("/nowhere.pem: "));
}

TEST_CASE("large reservations leave room for small ones, and tiny ones always pass", "[http][memory]") {
    const auto pool = std::make_shared<MemoryPool>(MemoryPool{.bytes_max = 4 * Reservation::kSmallBytes});
    Reservation small(pool), other(pool);
    {
        Reservation large(pool);
        CHECK_THROWS_WITH(large.use(large.bytes_max() + 1), NoMemory(false).what());
        REQUIRE(large.try_reserve(large.bytes_max()));
        CHECK_THROWS_WITH(small.use(Reservation::kSmallBytes + 1), NoMemory(true).what());
        CHECK(small.try_reserve(Reservation::kSmallBytes));
        CHECK_FALSE(other.try_reserve(Reservation::kTinyBytes + 1));
        CHECK(other.try_reserve(Reservation::kTinyBytes));
        CHECK(pool->bytes_used == 0);
        CHECK_NOTHROW(large.use(large.bytes_max()));
    }
    small.keep(1);
    CHECK(pool->bytes_reserved == Reservation::kTinyBytes + 1);
    CHECK(pool->bytes_used == 1);
}

TEST_CASE("a request waits for memory until another one is answered", "[net][http][memory]") {
    int asked = 0, granted = 0;
    const auto greedy = [&](Request request) -> asio::awaitable<Response> {
        ++asked;
        co_await request.memory->reserve(request.memory->bytes_max());
        ++granted;
        co_await request.read_body();
        co_return text("done");
    };
    Options options;
    options.memory_bytes_max = [](std::size_t) { return std::size_t{1} << 20; };
    Loopback loopback{greedy, options};
    auto first = loopback.connect("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\n");
    REQUIRE(loopback.until([&] { return granted == 1; }));
    auto second = loopback.connect(kGet);
    REQUIRE(loopback.until([&] { return asked == 2; }));
    CHECK(granted == 1);
    asio::write(first, asio::buffer("x", 1));
    CHECK(body_of(loopback.exchange(second, "", "done")) == "done");
}

}  // namespace zabd::http
