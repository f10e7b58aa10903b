#include "tests/recipes/cable.hpp"

#include "client/hosts.hpp"
#include "client/request_maker.hpp"
#include "tests/recipes/support.hpp"
#include "wire/frame.hpp"

#include <boost/asio/connect.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/write.hpp>

#include <array>
#include <functional>
#include <set>

namespace zabd::recipes::tests {

using boost::asio::ip::tcp;

struct Cable::State {
    explicit State(asio::any_io_executor executor)
        : acceptor(executor, tcp::endpoint(asio::ip::address_v4::loopback(), 0)) {}

    tcp::acceptor acceptor;
    bool is_cut = false;
    std::vector<std::weak_ptr<tcp::socket>> ends;  // of all connections
    wire::OpCode refused_op{};
    wire::ErrorCode refusal{};
    int refusals_left = 0;
    int until_strike = 0;
    Fault fault{};

    std::optional<Fault> fault_of(const wire::RequestHeader& header) {
        using enum wire::OpCode;
        const std::set without_acl{kSync, kAddWatch, kRemoveWatches, kCloseSession};
        if (header.xid <= 0 || (fault == Fault::kRefuseByAcl && without_acl.contains(header.op))) return std::nullopt;
        return until_strike > 0 && --until_strike == 0 ? std::optional(fault) : std::nullopt;
    }
};

namespace {

using Socket = std::shared_ptr<tcp::socket>;

void shut(tcp::socket& socket) {
    boost::system::error_code ignored;
    socket.close(ignored);
}

constexpr std::size_t kFrameBytesMax = 64 << 20;

/// What becomes of a frame on its way. Empty: the connection ends before it.
using Change = std::function<std::string(std::string_view frame)>;

asio::awaitable<void> carry(Socket from, Socket to, Change change) {
    wire::FrameSplitter splitter(kFrameBytesMax);
    std::array<char, 4096> bytes;
    for (bool lost = false; !lost;) {
        const auto [unread, size] = co_await from->async_read_some(asio::buffer(bytes), as_value);
        if (unread) break;
        splitter.feed({bytes.data(), size});
        std::string changed;
        while (const auto frame = splitter.next()) {
            const auto passed = change(*frame);
            lost = passed.empty();
            if (lost) break;
            wire::Encoder(changed).put_counted(passed);
        }
        const auto [unsent, sent] = co_await asio::async_write(*to, asio::buffer(changed), as_value);
        if (unsent) break;
    }
    shut(*from);
    shut(*to);
}

/// Both ways of a connection. A request to be refused becomes a harmless one, whose answer comes in its place in the
/// order and then gets the error.
template <class State>
std::pair<Change, Change> refusing(std::shared_ptr<State> state) {
    const auto refused = std::make_shared<std::set<Xid>>();
    const auto unanswered = std::make_shared<std::set<Xid>>();
    const Change of_request = [=](std::string_view frame) {
        wire::Decoder in(frame);
        wire::RequestHeader header;
        wire::decode(in, header);
        const bool greeting = header.xid == 0;
        const auto fault = state->fault_of(header);
        if (fault == Cable::Fault::kLoseRequest) return std::string();
        if (fault == Cable::Fault::kLoseReply) unanswered->insert(header.xid);
        if (fault != Cable::Fault::kRefuseByAcl) {
            if (greeting || state->refusals_left == 0 || header.op != state->refused_op) return std::string(frame);
            --state->refusals_left;
        }
        refused->insert(header.xid);
        return client::frame_of(header.xid, wire::OpCode::kSync, wire::PathRequest{"/"});
    };
    const Change of_answer = [=](std::string_view frame) {
        wire::Decoder in(frame);
        wire::ReplyHeader header;
        wire::decode(in, header);
        if (unanswered->contains(header.xid)) return std::string();
        if (refused->erase(header.xid) == 0) return std::string(frame);
        header.error = state->refusal;
        std::string changed;
        wire::Encoder out(changed);
        wire::encode(out, header);
        return changed;
    };
    return {of_request, of_answer};
}

asio::awaitable<Socket> dial_server() {
    const auto server = client::ConnectionString::parse(servers()).value().hosts.front();
    const auto executor = co_await asio::this_coro::executor;
    const auto socket = std::make_shared<tcp::socket>(executor);
    tcp::resolver resolver(executor);
    const auto addresses =
        co_await resolver.async_resolve(server.name, std::to_string(server.port), asio::use_awaitable);
    co_await asio::async_connect(*socket, addresses, as_value);
    co_return socket;
}

template <class State>
asio::awaitable<void> serve(std::shared_ptr<State> state) {
    const auto executor = co_await asio::this_coro::executor;
    for (;;) {
        auto [error, accepted] = co_await state->acceptor.async_accept(as_value);
        if (error) co_return;
        const auto near = std::make_shared<tcp::socket>(std::move(accepted));
        if (state->is_cut) continue;
        const auto far = co_await dial_server();
        boost::system::error_code ignored;
        near->set_option(tcp::no_delay(true), ignored);
        far->set_option(tcp::no_delay(true), ignored);
        state->ends.push_back(near);
        state->ends.push_back(far);
        const auto [of_request, of_answer] = refusing(state);
        asio::co_spawn(executor, carry(near, far, of_request), asio::detached);
        asio::co_spawn(executor, carry(far, near, of_answer), asio::detached);
    }
}

}  // namespace

Cable::Cable(asio::any_io_executor executor) : state_(std::make_shared<State>(executor)) {
    asio::co_spawn(executor, serve(state_), asio::detached);
}

Cable::~Cable() {
    cut();
    boost::system::error_code ignored;
    state_->acceptor.close(ignored);
}

std::string Cable::address() const { return "127.0.0.1:" + std::to_string(state_->acceptor.local_endpoint().port()); }

void Cable::cut() {
    state_->is_cut = true;
    for (const auto& end : std::exchange(state_->ends, {})) {
        if (const auto socket = end.lock()) shut(*socket);
    }
}

void Cable::mend() { state_->is_cut = false; }

void Cable::refuse(wire::OpCode op, wire::ErrorCode error, int times) {
    state_->refused_op = op;
    state_->refusal = error;
    state_->refusals_left = times;
}

void Cable::strike(int request, Fault fault) {
    state_->until_strike = request;
    state_->fault = fault;
    state_->refusal = wire::ErrorCode::kNoAuth;
}

bool Cable::has_struck() const { return state_->until_strike == 0; }

int Cable::refusals_left() const { return state_->refusals_left; }

}  // namespace zabd::recipes::tests
