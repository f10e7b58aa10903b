#include "client/security.hpp"

#include "client/as_value.hpp"
#include "client/process.hpp"
#include "net/sasl/exchange.hpp"
#include "net/tls/context.hpp"
#include "net/tls/stream.hpp"

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <utility>

namespace zabd::client {
namespace {

namespace asio = boost::asio;

#ifdef ZABD_WITHOUT_SECURITY
constexpr bool kHasSecurity = false;  // code in the other branch of `if constexpr` needs no library
#else
constexpr bool kHasSecurity = true;
#endif

constexpr std::size_t kTlsRecordBytes = 16 << 10;
constexpr const char* kNotBuiltIn = "this program was built without it: set zabd_SECURITY in its CMake project";

[[maybe_unused]] sasl::ClientOptions client_options(const Sasl& options) {
    sasl::ClientOptions own{
        .user = options.user, .password = options.password, .server_principal = options.server_principal};
    if (options.kerberos) own.kerberos = {options.user, options.keytab, options.ticket_cache};
    return own;
}

[[maybe_unused]] tls::Options tls_options(const Tls& options) {
    tls::Options wanted;
    wanted.key_store = {.location = options.certificate, .password = options.password, .key = options.key};
    wanted.trust_store = {.location = options.ca, .password = options.ca_password, .needs_no_trusted_entries = true};
    wanted.trusts_system = options.ca.empty();
    wanted.checks_server_host = options.check_server_name;
    return wanted;
}

bool is_revoked_at(const tls::Stream& stream) {
    return stream.refused_certificate() == tls::RefusedCertificate::kOurs && stream.failure().ends_with("revoked");
}

}  // namespace

boost::system::error_code Channel::open(const std::function<int()>& open_socket, const asio::ip::tcp& protocol) {
    close();
    const int descriptor = open_private(open_socket);
    if (descriptor < 0) return {errno, boost::system::system_category()};
    boost::system::error_code error;
    socket_.assign(protocol, descriptor, error);
    if (error) {
        forget_private(descriptor);
        ::close(descriptor);
        return error;
    }
    socket_.set_option(asio::ip::tcp::no_delay(true), error);  // fails for a local socket
    socket_.non_blocking(true, error);
    return error;
}

asio::awaitable<boost::system::error_code> Channel::connect(std::vector<asio::ip::tcp::endpoint> endpoints) {
    boost::system::error_code error = asio::error::host_not_found;
    for (const auto& endpoint : endpoints) {
        error = open([&] { return ::socket(endpoint.protocol().family(), SOCK_STREAM | SOCK_CLOEXEC, 0); },
                     endpoint.protocol());
        if (error) continue;
        const auto [result] = co_await socket_.async_connect(endpoint, kAsValue);
        error = socket_.is_open() ? result : asio::error::operation_aborted;
        if (!error || error == asio::error::operation_aborted) break;
    }
    co_return error;
}

void Channel::adopt(Channel& other) {
    close();
    socket_ = std::move(other.socket_);
}

Result<void> Channel::load(const Tls& options) {
    if (options.certificate.empty() && !options.key.empty())
        return failure(ErrorKind::kBadConfig, "there is a key, but the name of its certificate is empty");
    if constexpr (kHasSecurity) {
        const auto wanted = tls_options(options);
        if (auto state = tls::fingerprint_of_files(wanted); !context_ || state != files_state_) {
            context_ = ZABD_TRY(tls::Context::open(wanted, {.as_client = true}));
            files_state_ = std::move(state);
        }
        return {};
    }
    return failure(ErrorKind::kUnsupported, kNotBuiltIn);
}

bool Channel::has_new_files(const Tls& options) const {
    if constexpr (kHasSecurity) return tls::fingerprint_of_files(tls_options(options)) != files_state_;
    return false;
}

Result<void> Channel::begin_tls(const Tls& options, const std::string& host) {
    revoked_ = false;
    ZABD_TRY(load(options));
    if constexpr (kHasSecurity) {
        const std::vector names{options.server_name.empty() ? host : options.server_name};
        tls_ = std::make_shared<tls::Stream>(context_, socket_.native_handle(), tls::Stream::Side::kClient, names);
    }
    return {};
}

asio::awaitable<Result<void>> Channel::encrypt(const Tls& options, const std::string& host) {
    using Progress = tls::Stream::Progress;
    if (auto begun = begin_tls(options, host); !begun) co_return begun;
    while (tls_) {
        auto progress = Progress::kFailed;
        if constexpr (kHasSecurity) progress = tls_->handshake();
        if (progress == Progress::kDone) co_return Result<void>();
        if (progress == Progress::kFailed) {
            revoked_ = is_revoked_at(*tls_);
            const auto why =
                tls_->failure().empty() ? "closed by the server: is this its port for TLS?" : tls_->failure();
            co_return failure(ErrorKind::kIo, why);
        }
        const auto ready =
            progress == Progress::kWantsRead ? asio::socket_base::wait_read : asio::socket_base::wait_write;
        co_await socket_.async_wait(ready, kAsValue);
    }
    co_return failure(ErrorKind::kIo, "timed out");
}

void Channel::close() {
    boost::system::error_code ignored;
    tls_.reset();
    unwritten_.clear();
    if (socket_.is_open()) forget_private(socket_.native_handle());
    socket_.close(ignored);
}

std::size_t Channel::read_some(std::span<char> buffer, boost::system::error_code& error) {
    if constexpr (kHasSecurity)
        if (tls_) return tls_->read_some(buffer, error);
    return socket_.read_some(asio::buffer(buffer.data(), buffer.size()), error);
}

bool Channel::more() const { return tls_ && tls_->more(); }

std::size_t Channel::write_some(std::string_view bytes, boost::system::error_code& error) {
    error.clear();
    if (!tls_) return bytes.empty() ? 0 : socket_.write_some(asio::buffer(bytes), error);
    const auto flush = [&] {
        if constexpr (kHasSecurity)
            while (!unwritten_.empty() && !error) unwritten_.erase(0, tls_->write_some(unwritten_, error));
    };
    flush();
    if (error) return 0;
    const auto taken = unwritten_.assign(bytes.substr(0, kTlsRecordBytes)).size();
    flush();
    return taken;
}

std::string Channel::explain(const boost::system::error_code& error) {
    if (tls_) {  // with TLS 1.3 a server refuses a certificate after the handshake, and a write may fail first
        std::array<char, 1> byte{};
        boost::system::error_code ignored;
        read_some(byte, ignored);
        revoked_ = is_revoked_at(*tls_);
        if (!tls_->failure().empty()) return "TLS: " + tls_->failure();
    }
    return error == asio::error::eof ? "closed by the server" : error.message();
}

Result<void> check(const Sasl& options) {
    if constexpr (kHasSecurity) return sasl::check(client_options(options));
    return failure(ErrorKind::kUnsupported, kNotBuiltIn);
}

Result<Login> begin_login(const Sasl& options, const std::string& host) {
    if constexpr (kHasSecurity) {
        auto exchange = sasl::client_exchange(client_options(options), host);
        auto first = ZABD_TRY(exchange->step({}));
        return Login{std::move(exchange), std::move(first.token)};
    }
    return failure(ErrorKind::kUnsupported, kNotBuiltIn);
}

}  // namespace zabd::client
