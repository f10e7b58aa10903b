#include "server/system/local_socket.hpp"

#include "base/assert.hpp"
#include "base/big_endian.hpp"
#include "base/system/file_call.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <utility>

namespace zabd::server {
namespace {

constexpr std::size_t kDescriptorsAtOnce = 200;  // the kernel takes 253
constexpr std::uint64_t kTextBytesMax = std::uint64_t{4} << 30;
constexpr int kStopPollMs = 20;
constexpr int kListenerBacklog = 16;
constexpr std::chrono::milliseconds kAcceptRetryDelay{100};

struct LocalAddress {
    sockaddr_un name{};
    socklen_t size = 0;

    [[nodiscard]] const sockaddr* generic() const { return reinterpret_cast<const sockaddr*>(&name); }
};

/// nullopt: there is no such directory.
std::optional<std::string> local_name(std::string_view purpose, const std::filesystem::path& data_dir) {
    const FileCall call(data_dir);
    struct stat found{};
    if (::stat(data_dir.c_str(), &found) != 0) return std::nullopt;
    return fmt::format("{}-{}-{}", purpose, found.st_dev, found.st_ino);
}

LocalAddress local_address(std::string_view text) {
    LocalAddress address;
    ZABD_ASSERT(text.size() < sizeof address.name.sun_path);
    address.name.sun_family = AF_UNIX;
    std::ranges::copy(text, address.name.sun_path + 1);  // the first byte is 0: no file
    address.size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + text.size());
    return address;
}

Descriptor local_socket() { return Descriptor(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)); }

auto cannot_listen() {
    return failure(ErrorKind::kIo, std::string("cannot listen on a Unix socket: ") + std::strerror(errno));
}

/// An SCM_RIGHTS message: one byte of data, and space for the descriptors.
struct DescriptorMessage {
    explicit DescriptorMessage(std::size_t descriptors) {
        message.msg_iov = &part;
        message.msg_iovlen = 1;
        message.msg_control = control.data();
        message.msg_controllen = CMSG_SPACE(descriptors * sizeof(int));
    }
    char mark = 'd';
    iovec part{.iov_base = &mark, .iov_len = 1};
    alignas(cmsghdr) std::array<char, CMSG_SPACE(kDescriptorsAtOnce * sizeof(int))> control{};
    msghdr message{};
};

}  // namespace

std::optional<LocalLink> LocalLink::connect(std::string_view purpose, const std::filesystem::path& data_dir) {
    const auto name = local_name(purpose, data_dir);
    if (!name) return std::nullopt;
    const auto address = local_address(*name);
    auto socket = local_socket();
    if (::connect(socket.get(), address.generic(), address.size) != 0) return std::nullopt;
    return LocalLink(std::move(socket));
}

LocalLink::Peer LocalLink::peer() const {
    ucred peer{.pid = 0, .uid = static_cast<uid_t>(-1), .gid = 0};
    socklen_t size = sizeof peer;
    ::getsockopt(socket_.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size);
    return {peer.pid, peer.uid};
}

bool LocalLink::closed_by_peer() const {
    pollfd hangup{socket_.get(), POLLRDHUP, 0};
    return ::poll(&hangup, 1, 0) == 1;
}

void LocalLink::set_timeout(std::chrono::milliseconds time, std::function<bool()> stops) {
    deadline_ = std::chrono::steady_clock::now() + time;
    stops_ = std::move(stops);
}

std::expected<std::size_t, LocalLink::Failure> LocalLink::when_ready(short event,
                                                                     const std::function<ssize_t()>& call) {
    for (;;) {
        const auto result = call();
        if (result > 0) return result;
        if (result < 0 && errno == ETOOMANYREFS) return std::unexpected(Failure::kOutOfDescriptors);
        if (result == 0 || (errno != EAGAIN && errno != EINTR)) return std::unexpected(Failure::kClosed);
        if (stops_ && stops_()) return std::unexpected(Failure::kStopped);
        if (std::chrono::steady_clock::now() >= deadline_) return std::unexpected(Failure::kTimedOut);
        pollfd ready{socket_.get(), event, 0};
        ::poll(&ready, 1, kStopPollMs);
    }
}

LocalLink::Outcome LocalLink::send(std::string_view bytes) {
    while (!bytes.empty()) {
        const auto sent =
            when_ready(POLLOUT, [&] { return ::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL); });
        if (!sent) return std::unexpected(sent.error());
        bytes.remove_prefix(*sent);
    }
    return {};
}

LocalLink::Outcome LocalLink::receive(std::span<char> into) {
    while (!into.empty()) {
        const auto received = when_ready(POLLIN, [&] { return ::recv(socket_.get(), into.data(), into.size(), 0); });
        if (!received) return std::unexpected(received.error());
        into = into.subspan(*received);
    }
    return {};
}

LocalLink::Outcome LocalLink::send_text(std::string_view text) {
    std::array<char, sizeof(std::uint64_t)> size{};
    store_big_endian(size.data(), static_cast<std::uint64_t>(text.size()));
    const auto begun = send({size.data(), size.size()});
    return begun ? send(text) : begun;
}

std::expected<std::string, LocalLink::Failure> LocalLink::receive_text() {
    std::array<char, sizeof(std::uint64_t)> size{};
    ZABD_TRY(receive(size));
    const auto bytes = load_big_endian<std::uint64_t>(size.data());
    if (bytes > kTextBytesMax) return std::unexpected(Failure::kClosed);
    std::string text(bytes, '\0');
    ZABD_TRY(receive(text));
    return text;
}

LocalLink::Outcome LocalLink::send_descriptors(std::span<const int> descriptors) {
    while (!descriptors.empty()) {
        const auto some = descriptors.first(std::min(descriptors.size(), kDescriptorsAtOnce));
        DescriptorMessage buffer(some.size());
        auto* header = CMSG_FIRSTHDR(&buffer.message);
        header->cmsg_level = SOL_SOCKET;
        header->cmsg_type = SCM_RIGHTS;
        header->cmsg_len = CMSG_LEN(some.size_bytes());
        std::memcpy(CMSG_DATA(header), some.data(), some.size_bytes());
        const auto sent = when_ready(POLLOUT, [&] { return ::sendmsg(socket_.get(), &buffer.message, MSG_NOSIGNAL); });
        if (!sent) return std::unexpected(sent.error());
        descriptors = descriptors.subspan(some.size());
    }
    return {};
}

std::expected<std::vector<Descriptor>, LocalLink::Failure> LocalLink::receive_descriptors(std::size_t count) {
    std::vector<Descriptor> descriptors;
    while (descriptors.size() < count) {
        DescriptorMessage buffer(kDescriptorsAtOnce);
        const auto received =
            when_ready(POLLIN, [&] { return ::recvmsg(socket_.get(), &buffer.message, MSG_CMSG_CLOEXEC); });
        if (!received) return std::unexpected(received.error());
        if (const auto* header = CMSG_FIRSTHDR(&buffer.message); header != nullptr && header->cmsg_type == SCM_RIGHTS) {
            std::vector<int> some((header->cmsg_len - CMSG_LEN(0)) / sizeof(int));
            std::memcpy(some.data(), CMSG_DATA(header), some.size() * sizeof(int));
            for (const auto descriptor : some) descriptors.emplace_back(descriptor);
        }
        if ((buffer.message.msg_flags & MSG_CTRUNC) != 0) return std::unexpected(Failure::kOutOfDescriptors);
    }
    return descriptors;
}

struct LocalListener::Impl : std::enable_shared_from_this<Impl> {
    Impl(boost::asio::io_context& io, Descriptor listening, OnLink handler)
        : socket(io, listening.release()), pause(io), on_link(std::move(handler)) {}

    [[nodiscard]] auto then_accept() {
        return [self = shared_from_this()](const boost::system::error_code& error) {
            if (!error && self->socket.is_open()) self->accept();
        };
    }

    void wait() { socket.async_wait(boost::asio::posix::descriptor_base::wait_read, then_accept()); }

    void accept() {
        Descriptor link(::accept4(socket.native_handle(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
        if (!link.valid() && errno != EAGAIN) {
            pause.expires_after(kAcceptRetryDelay);
            return pause.async_wait(then_accept());
        }
        wait();
        if (link.valid()) on_link(LocalLink(std::move(link)));
    }

    boost::asio::posix::stream_descriptor socket;
    boost::asio::steady_timer pause;
    OnLink on_link;
};

Result<std::unique_ptr<LocalListener>> LocalListener::open(boost::asio::io_context& io, std::string_view purpose,
                                                           const std::filesystem::path& data_dir, OnLink on_link) {
    const auto name = local_name(purpose, data_dir);
    if (!name) return cannot_listen();
    return open(io, *name, std::move(on_link));
}

Result<std::unique_ptr<LocalListener>> LocalListener::open(boost::asio::io_context& io, std::string_view name,
                                                           OnLink on_link) {
    const auto address = local_address(name);
    auto listening = local_socket();
    if (::bind(listening.get(), address.generic(), address.size) != 0 ||
        ::listen(listening.get(), kListenerBacklog) != 0)
        return cannot_listen();
    auto impl = std::make_shared<Impl>(io, std::move(listening), std::move(on_link));
    impl->wait();
    return std::unique_ptr<LocalListener>(new LocalListener(std::move(impl)));
}

LocalListener::~LocalListener() {
    boost::system::error_code ignored;
    impl_->socket.close(ignored);
}

}  // namespace zabd::server
