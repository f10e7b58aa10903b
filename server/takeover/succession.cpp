#include "server/takeover/succession.hpp"

#include "base/big_endian.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <spdlog/spdlog.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <utility>
#include <vector>

namespace zabd::server {
namespace {

// Single bytes, but for the texts and the handover itself, which have a length before them.
constexpr char kRefused = 'n';
constexpr char kHandover = 'h';
constexpr char kDescriptors = 'd';
constexpr char kConfirmed = 'y';

constexpr std::size_t kDescriptorsAtOnce = 200;  // the kernel takes 253
constexpr std::uint64_t kBytesMax = std::uint64_t{4} << 30;

struct Address {
    sockaddr_un name{};
    socklen_t size = 0;
};

/// nullopt: there is no such directory.
std::optional<Address> address_of(const std::filesystem::path& data_dir) {
    struct stat found{};
    if (::stat(data_dir.c_str(), &found) != 0) return std::nullopt;
    const auto text = "zabd-" + std::to_string(found.st_dev) + "-" + std::to_string(found.st_ino);
    Address address;
    address.name.sun_family = AF_UNIX;
    std::memcpy(address.name.sun_path + 1, text.data(), text.size());  // the first byte is 0: no file
    address.size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + text.size());
    return address;
}

const sockaddr* generic(const Address& address) { return reinterpret_cast<const sockaddr*>(&address.name); }

std::optional<ucred> peer_of(int link) {
    ucred peer{};
    socklen_t size = sizeof peer;
    return ::getsockopt(link, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 ? std::optional(peer) : std::nullopt;
}

/// The kernel does not restart an interrupted call on such a socket, so each call must be retried after EINTR. That
/// comes without a signal handler too: when a stopped process continues, and after this thread has closed an io_uring.
void limit_waiting(int link, std::chrono::seconds time) {
    const timeval limit{.tv_sec = time.count(), .tv_usec = 0};
    ::setsockopt(link, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    ::setsockopt(link, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
}

bool send_all(int link, std::string_view bytes) {
    while (!bytes.empty()) {
        const auto sent = TEMP_FAILURE_RETRY(::send(link, bytes.data(), bytes.size(), MSG_NOSIGNAL));
        if (sent <= 0) return false;
        bytes.remove_prefix(static_cast<std::size_t>(sent));
    }
    return true;
}

bool receive_all(int link, std::span<char> into) {
    while (!into.empty()) {
        const auto received = TEMP_FAILURE_RETRY(::recv(link, into.data(), into.size(), 0));
        if (received <= 0) return false;
        into = into.subspan(static_cast<std::size_t>(received));
    }
    return true;
}

bool send_text(int link, char kind, std::string_view text) {
    std::string head(1 + sizeof(std::uint64_t), kind);
    store_big_endian(head.data() + 1, static_cast<std::uint64_t>(text.size()));
    return send_all(link, head) && send_all(link, text);
}

std::optional<std::string> receive_text(int link) {
    std::array<char, sizeof(std::uint64_t)> size{};
    if (!receive_all(link, size)) return std::nullopt;
    const auto bytes = load_big_endian<std::uint64_t>(size.data());
    if (bytes > kBytesMax) return std::nullopt;
    std::string text(bytes, '\0');
    return receive_all(link, text) ? std::optional(std::move(text)) : std::nullopt;
}

/// Room for the descriptors that go with one byte.
struct Parcel {
    explicit Parcel(std::size_t descriptors) {
        message.msg_iov = &part;
        message.msg_iovlen = 1;
        message.msg_control = control.data();
        message.msg_controllen = CMSG_SPACE(descriptors * sizeof(int));
    }
    char mark = kDescriptors;
    iovec part{.iov_base = &mark, .iov_len = 1};
    alignas(cmsghdr) std::array<char, CMSG_SPACE(kDescriptorsAtOnce * sizeof(int))> control{};
    msghdr message{};
};

bool send_descriptors(int link, std::span<const int> descriptors) {
    Parcel parcel(descriptors.size());
    auto* header = CMSG_FIRSTHDR(&parcel.message);
    header->cmsg_level = SOL_SOCKET;
    header->cmsg_type = SCM_RIGHTS;
    header->cmsg_len = CMSG_LEN(descriptors.size_bytes());
    std::memcpy(CMSG_DATA(header), descriptors.data(), descriptors.size_bytes());
    return TEMP_FAILURE_RETRY(::sendmsg(link, &parcel.message, MSG_NOSIGNAL)) == 1;
}

bool receive_descriptors(int link, std::vector<net::Descriptor>& into) {
    Parcel parcel(kDescriptorsAtOnce);
    if (TEMP_FAILURE_RETRY(::recvmsg(link, &parcel.message, MSG_CMSG_CLOEXEC)) != 1) return false;
    const auto* header = CMSG_FIRSTHDR(&parcel.message);
    if (header == nullptr || header->cmsg_type != SCM_RIGHTS) return false;
    std::vector<int> received((header->cmsg_len - CMSG_LEN(0)) / sizeof(int));
    std::memcpy(received.data(), CMSG_DATA(header), received.size() * sizeof(int));
    for (const auto descriptor : received) into.emplace_back(descriptor);
    return (parcel.message.msg_flags & MSG_CTRUNC) == 0;  // else this process may open too few files
}

}  // namespace

// --- the running server ----------------------------------------------------------------------------------------------

pid_t Successor::process() const {
    const auto peer = peer_of(link_.get());
    return peer ? peer->pid : 0;
}

void Successor::refuse(const std::string& why) { (void)send_text(link_.get(), kRefused, why); }

Result<void> Successor::hand_over(const Handover& handover) {
    limit_waiting(link_.get(), kPatience);
    const auto descriptors = descriptors_of(handover);
    bool sent = send_text(link_.get(), kHandover, encoded_handover(handover));
    for (std::span<const int> left(descriptors); sent && !left.empty();) {
        const auto some = left.first(std::min(left.size(), kDescriptorsAtOnce));
        sent = send_descriptors(link_.get(), some);
        left = left.subspan(some.size());
    }
    if (sent) return await_confirmation();
    return failure(ErrorKind::kIo, std::string("the new process does not take the clients: ") + std::strerror(errno));
}

Result<void> Successor::await_confirmation() {
    char answer = 0;
    const auto received = TEMP_FAILURE_RETRY(::recv(link_.get(), &answer, 1, 0));
    if (received == 1 && answer == kConfirmed) return {};
    if (received >= 0 || errno != EAGAIN) return failure(ErrorKind::kIo, "the new process has ended before it served");
    // It may hold the data directory. Nothing that it has was acknowledged to anybody.
    if (const auto peer = peer_of(link_.get())) {
        ::kill(peer->pid, SIGKILL);
        (void)TEMP_FAILURE_RETRY(::recv(link_.get(), &answer, 1, 0));  // until it is gone
    }
    return failure(ErrorKind::kIo,
                   "the new process did not serve within " + std::to_string(kPatience.count()) + " s: ended it");
}

struct SuccessorDoor::Impl : std::enable_shared_from_this<Impl> {
    Impl(boost::asio::io_context& io, OnSuccessor handler) : socket(io), on_successor(std::move(handler)) {}

    void wait() {
        socket.async_wait(boost::asio::posix::descriptor_base::wait_read,
                          [self = shared_from_this()](const auto& error) {
                              if (error) return;
                              self->accept();
                              self->wait();
                          });
    }

    void accept() {
        net::Descriptor link(::accept4(socket.native_handle(), nullptr, nullptr, SOCK_CLOEXEC));
        if (!link.valid()) return;
        const auto peer = peer_of(link.get());
        if (peer && (peer->uid == ::geteuid() || peer->uid == 0)) on_successor(Successor(std::move(link)));
    }

    boost::asio::posix::stream_descriptor socket;
    OnSuccessor on_successor;
};

SuccessorDoor::SuccessorDoor(boost::asio::io_context& io, const std::filesystem::path& data_dir,
                             OnSuccessor on_successor)
    : impl_(std::make_shared<Impl>(io, std::move(on_successor))) {
    const auto address = address_of(data_dir);
    net::Descriptor listening(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (!address || ::bind(listening.get(), generic(*address), address->size) != 0 ||
        ::listen(listening.get(), 1) != 0) {
        spdlog::warn("no other process can take this server's place while it runs: {}", std::strerror(errno));
        return;
    }
    impl_->socket.assign(listening.release());
    impl_->wait();
}

SuccessorDoor::~SuccessorDoor() {
    boost::system::error_code ignored;
    impl_->socket.close(ignored);
}

// --- the new process -------------------------------------------------------------------------------------------------

std::optional<Predecessor> Predecessor::find(const std::filesystem::path& data_dir) {
    const auto address = address_of(data_dir);
    net::Descriptor link(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    if (!address || ::connect(link.get(), generic(*address), address->size) != 0) return std::nullopt;
    limit_waiting(link.get(), Successor::kPatience);
    return Predecessor(std::move(link));
}

Result<Handover> Predecessor::take() {
    char kind = 0;
    const auto head = receive_all(link_.get(), {&kind, 1});
    auto text = head ? receive_text(link_.get()) : std::nullopt;
    if (!text) return failure(ErrorKind::kIo, "the running server does not hand over its clients");
    if (kind == kRefused) return failure(ErrorKind::kIo, "the running server goes on: " + *text);
    std::vector<net::Descriptor> descriptors;
    // How many there are is known from the text alone.
    const auto wanted = handed_descriptors(*text);
    while (descriptors.size() < wanted)
        if (!receive_descriptors(link_.get(), descriptors))
            return failure(ErrorKind::kIo,
                           "cannot take over the clients' connections: is the limit of open files lower?");
    return decode_handover(*text, std::move(descriptors));
}

void Predecessor::confirm() { (void)send_all(link_.get(), {&kConfirmed, 1}); }

}  // namespace zabd::server
