#include "net/peer_authentication.hpp"

#include "base/text.hpp"
#include "net/sasl/principal.hpp"

#include <utility>

namespace zabd::net {
namespace {

using AuthStatus = wire::QuorumAuth::Status;
constexpr std::size_t kSaslInputBytesMax = 1 << 20;
/// A server that dials back without SASL may send nothing after its hello until we have sent a message.
constexpr std::chrono::milliseconds kSaslStartTimeout{500};

}  // namespace

PeerAuthentication::PeerAuthentication(boost::asio::io_context& io, const PeerLinksOptions& options,
                                       const Accepted& connection, OnDone done)
    : options_(options),
      connection_(connection),
      descriptor_(connection.descriptor),
      deadline_(io),
      done_(std::move(done)) {
    connection_.descriptor = Descriptor::duplicate_of(connection.descriptor).release();
    socket_.emplace(io, connection_, *this);
    set_deadline(options.hello_timeout);
}

void PeerAuthentication::set_deadline(std::chrono::milliseconds time) {
    deadline_.start(time, [this] { exchange_ ? fail("authentication timed out") : handle_without_sasl(); });
}

void PeerAuthentication::log_in(const std::string& host, std::string_view hello) {
    dialled_ = true;
    hello_ = hello;
    exchange_ = sasl::client_exchange(*options_.sasl.login, host);
    step({});
}

void PeerAuthentication::check(bool after_hello) { awaits_hello_ = after_hello; }

void PeerAuthentication::on_bytes(std::string_view bytes) {
    input_.append(bytes);
    if (input_.size() > kSaslInputBytesMax) return fail("the peer sent too much data during authentication");
    if (!stepping_) handle_input();
}

/// A server closes at once after it has asked, or been asked, to dial back. It abandons its own dial when ours arrives
/// first. If it has rejected us instead, it logs that itself.
void PeerAuthentication::on_lost() {
    if (admitted_) return;  // our last step decides
    if (exchange_) return fail(dialled_ ? "the connection was closed during authentication" : "");
    connection_.unread.empty() ? fail({}) : handle_without_sasl();
}

void PeerAuthentication::handle_input() {
    if (awaits_hello_) {
        const auto hello = wire::decode_hello(input_);
        if (hello.kind == wire::HelloOutcome::Kind::kIncomplete) return;
        if (hello.kind != wire::HelloOutcome::Kind::kWhole) return handle_without_sasl();
        awaits_hello_ = false;
        from_guest_ = !options_.lists(server_id(hello.hello.server));
        connection_.unread = input_.substr(0, hello.bytes);
        input_.erase(0, hello.bytes);
        if (!options_.sasl.required) set_deadline(kSaslStartTimeout);
    }
    using enum wire::QuorumAuthOutcome::Kind;
    auto next = wire::decode_quorum_auth(input_);
    if (next.kind == kIncomplete) return;
    if (next.kind == kOther && !exchange_) return handle_without_sasl();
    if (next.kind != kWhole) return fail("it does not answer with SASL: check quorum.auth.enableSasl there");
    input_.erase(0, next.bytes);
    if (dialled_) return handle_answer(next.packet);
    if (!exchange_) {
        exchange_ = sasl::server_exchange(*options_.sasl.check);
        set_deadline(options_.hello_timeout);
    }
    step(std::move(next.packet.token));
}

void PeerAuthentication::handle_without_sasl() {
    options_.sasl.required ? fail(
                                 "the peer does not authenticate, and quorum.auth.serverRequireSasl is set. Set "
                                 "quorum.auth.learnerRequireSasl=true there")
                           : succeed();
}

void PeerAuthentication::handle_answer(const wire::QuorumAuth& packet) {
    admitted_ = packet.status == AuthStatus::kSuccess;
    if (peer_verified_ && admitted_) return succeed();
    if (peer_verified_ || packet.status == AuthStatus::kError)
        return fail("the peer rejected our credentials: its log says why");
    step(packet.token);
}

void PeerAuthentication::step(std::string token) {
    stepping_ = true;
    auto* worker = dialled_ ? options_.sasl.login_worker : options_.sasl.check_worker;
    worker->step(exchange_, std::move(token), [this](const Result<sasl::Step>& step) {
        stepping_ = false;
        dialled_ ? on_client_step(step) : on_server_step(step);
    });
}

void PeerAuthentication::on_client_step(const Result<sasl::Step>& step) {
    if (!step) return fail(printable(step.error().where));
    peer_verified_ = step->done;
    if (admitted_)
        return peer_verified_ ? succeed() : fail("mutual authentication failed: the peer has not proved its identity");
    send({.token = step->token});
    handle_input();
}

void PeerAuthentication::on_server_step(const Result<sasl::Step>& step) {
    if (step && !step->done) {
        send({.token = step->token});
        return handle_input();
    }
    const bool member = step && sasl::is_member(*step, options_.hosts());
    if (member || (step && from_guest_ && sasl::is_same_service(*step))) {
        connection_.stranger = connection_.stranger || !member;
        send({AuthStatus::kSuccess, step->token});
        return succeed();
    }
    send({.status = AuthStatus::kError});
    fail(step ? printable(step->user) + " is not the principal of a member's host" : printable(step.error().where));
}

void PeerAuthentication::send(const wire::QuorumAuth& packet) {
    socket_->send(std::exchange(hello_, {}) + wire::encoded_auth(packet));
    socket_->flush();
}

void PeerAuthentication::succeed() {
    socket_.reset();
    deadline_.stop();
    connection_.descriptor = descriptor_.release();
    connection_.unread += input_;
    std::exchange(done_, {})(std::move(connection_));
}

void PeerAuthentication::fail(std::string why) {
    socket_.reset();
    deadline_.stop();
    exchange_.reset();
    std::exchange(done_, {})(failure(ErrorKind::kIo, std::move(why)));
}

}  // namespace zabd::net
