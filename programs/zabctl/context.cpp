#include "programs/zabctl/context.hpp"

#include "base/host_port.hpp"
#include "client/as_value.hpp"
#include "client/background.hpp"
#include "client/four_letter_word.hpp"
#include "programs/zabctl/concurrently.hpp"
#include "programs/zabctl/shell/shell.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <utility>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;
using client::kAsValue;
constexpr client::Millis kDiagnosis{1'000};
// For the longest listings. Text from another kind of server still reads as a greater length.
constexpr std::size_t kReplyBytesMax = 512 << 20;

/// Asks each server why there is no session, because the client reports only the last server's error.
asio::awaitable<Failure> explain(std::string server, client::Millis timeout) {
    const auto hosts = co_await resolve_servers(server, timeout);
    std::vector<asio::awaitable<client::FourLetterWordReply>> questions;
    questions.reserve(hosts.size());
    for (const auto& host : hosts)
        questions.push_back(client::send_four_letter_word(host, "srvr", std::min(timeout, kDiagnosis)));
    const auto answers = co_await all(std::move(questions));
    std::string text = fmt::format("no session within {} ms", timeout.count());
    for (std::size_t i = 0; i < answers.size(); ++i) {
        const auto& answer = answers[i];
        text += fmt::format("; {}: {}", text_of(hosts[i]),
                            answer.error        ? answer.error.message()
                            : answer.answered() ? "answers srvr, but opened no session (overloaded?)"
                                                : "running, but not serving requests (no quorum?)");
        // A TLS port never answers: "srvr" is shorter than the record header that it waits for.
        if (answer.error == asio::error::timed_out) text += " (if this is a port for TLS, give --tls-ca)";
    }
    if (timeout < client::Millis(100)) text += fmt::format(". For seconds, write --timeout {}s", timeout.count());
    if (std::ranges::any_of(answers, [](const auto& answer) { return !answer.error; }))
        co_return Failure(kCannotConnect, text);
    co_return Failure(kCannotConnect, text + fmt::format(". Set the servers with --server or {}", kServerVariable));
}

/// Only the client itself knows which check of TLS, SASL or the token has failed.
asio::awaitable<void> connected_securely(client::Client& client, client::Millis timeout) {
    try {
        co_await client.connected(timeout);
    } catch (const boost::system::system_error& error) {
        if (error.code() == asio::error::operation_aborted) throw;
        if (error.code() == client::Errc::kAuthFailed) throw Failure(kNotAllowed, error.what());
        throw client::is_auth_failure(error.code()) ? failure_of(error.code(), "")
                                                    : Failure(kCannotConnect, error.what());
    }
}

/// A variable outlives the call for which it was set. So its token is presented only where that can do no harm.
void add_token(client::Options& options, const Token& token) {
    std::error_code ignored;
    if (std::filesystem::is_regular_file(token.file, ignored)) {
        options.token_file = token.file;
    } else {  // a pipe cannot be read again
        options.token = token.text;
    }
    options.token_required = !token.file.empty();
}

void warn_of_withheld_token(const client::Options& options, const std::string& server, const Output& output) {
    if (options.token_required || options.tls) return;
    if (std::ranges::all_of(parse_server(server).hosts, is_loopback, &client::Host::name)) return;
    output.warning(
        fmt::format("{} is not sent to another machine without TLS; use --tls-ca, or --token-file", kTokenVariable));
}

}  // namespace

Context::Context(asio::any_io_executor executor, Settings given)
    : settings(std::move(given)), output(settings.json), executor_(std::move(executor)) {}

asio::awaitable<client::Client*> Context::client() {
    if (!client_) {
        if (closed_)
            throw Failure(kCannotConnect, "not connected; `connect host:port` connects", {"Not connected", kOk, true});
        connect(settings.server);
    }
    return ready(*client_, identities_sent_);
}

asio::awaitable<client::Client*> Context::root_client() {
    if (chroot().empty()) return client();
    if (!root_client_) {
        const auto servers = parse_server(settings.server).servers();
        root_client_.emplace(executor_, servers, client_options());
        root_identities_sent_ = false;
    }
    return ready(*root_client_, root_identities_sent_);
}

asio::awaitable<client::Client*> Context::ready(client::Client& client, bool& identities_sent) {
    const auto options = client_options();
    if (options.sasl || options.tls || (settings.token && !settings.token->file.empty()))
        co_await connected_securely(client, settings.timeout);
    const auto [error] = co_await client.connected(settings.timeout, kAsValue);
    if (error == client::Errc::kOperationTimeout || error == client::Errc::kNotSent) {
        auto failure = co_await explain(settings.server, settings.timeout);
        throw Failure(std::move(failure));
    }
    if (error) throw failure_of(error, settings.server);
    if (!std::exchange(identities_sent, true)) {
        warn_of_withheld_token(options, settings.server, output);
        std::vector<asio::awaitable<void>> adding;
        adding.reserve(settings.identities.size());
        for (const auto& identity : settings.identities)
            adding.push_back(at(settings.server, client.add_auth(identity.scheme, identity.credentials)));
        co_await all(std::move(adding));
    }
    co_return &client;
}

client::Client* Context::connected_client() {
    const bool connected = state() == client::State::kConnected || state() == client::State::kConnectedReadOnly;
    return connected ? &*client_ : nullptr;
}

void Context::connect(const std::string& server) {
    static_cast<void>(parse_server(server));
    watches.detach();
    root_client_.reset();
    settings.server = server;
    client_.emplace(executor_, server, client_options());
    identities_sent_ = false;
    closed_ = false;
    watches.attach(*client_);
    if (shell) watches.forward_events(executor_, [this](const client::Event& event) { shell->print_event(event); });
}

asio::awaitable<void> Context::close() {
    watches.detach();
    if (root_client_) co_await root_client_->close();
    if (client_) co_await client_->close();
    root_client_.reset();
    client_.reset();
    closed_ = true;
}

client::State Context::state() const { return client_ ? client_->state() : client::State::kClosed; }

asio::awaitable<void> Context::add_identity(AuthArguments identity) {
    auto* connected = co_await client();
    co_await at(identity.scheme, connected->add_auth(identity.scheme, identity.credentials));
    settings.identities.push_back(std::move(identity));
    root_client_.reset();  // the next one sends all identities
}

client::Options Context::client_options() const {
    client::Options options;
    options.operation_timeout = settings.timeout;
    options.session_timeout = settings.session_timeout;
    options.allow_read_only = settings.read_only;
    options.request_bytes_max = settings.request_bytes_max;
    options.reply_bytes_max = std::max(kReplyBytesMax, settings.request_bytes_max);
    options.tls = settings.tls;
    if (!options.tls && parse_server(settings.server).tls) options.tls.emplace();
    options.sasl = settings.sasl;
    if (settings.token && settings.token->is_identity()) add_token(options, *settings.token);
    options.prefer_near = true;
    return options;
}

std::string Context::chroot() const { return parse_server(settings.server).chroot; }

client::ConnectionString parse_server(const std::string& text) {
    auto parsed = client::ConnectionString::parse(text);
    if (!parsed) {
        throw Failure(kUsage, fmt::format("{}; expected host:port,host:port/chroot", parsed.error().where));
    }
    return *std::move(parsed);
}

/// A name whose lookup is slow stays as it is, and is looked up again by the call that uses it.
asio::awaitable<std::vector<client::Host>> resolve_servers(std::string text, client::Millis timeout) {
    const auto limit = std::min(timeout, kDiagnosis / 2);
    auto lookups = client::resolve_all(parse_server(text).hosts, [] { return false; }, limit, limit);
    const auto answers = co_await std::move(lookups);
    co_return client::hosts_of(client::servers_of(answers));
}

}  // namespace zabd::zabctl
