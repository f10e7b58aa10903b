#include "net/socket_batch.hpp"

#include "base/system/descriptor.hpp"
#include "tests/catch.hpp"

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <string>
#include <thread>

using namespace zabd::net;
using zabd::Descriptor;
using Backend = SocketBatch::Backend;

namespace {

struct SocketPair {
    SocketPair() {
        std::array<int, 2> ends{};
        REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()) == 0);
        ours = Descriptor(ends[0]);
        theirs = Descriptor(ends[1]);
    }
    [[nodiscard]] std::string received_by_them() const {
        std::string bytes(100, '\0');
        bytes.resize(std::max<ssize_t>(::recv(theirs.get(), bytes.data(), bytes.size(), 0), 0));
        return bytes;
    }
    Descriptor ours;
    Descriptor theirs;
};

/// From now on this system call fails in the calling thread, as it does in a container.
bool forbid_system_call(std::uint32_t number) {
    std::array<sock_filter, 4> code{{
        {BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
        {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, number},
        {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO | EPERM},
        {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW},
    }};
    const sock_fprog filter{code.size(), code.data()};
    return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0;
}

SocketBatch batch_of(Backend backend) {
    SocketBatch batch(backend);
    if (batch.backend() != backend) WARN("this kernel refuses io_uring, so only system calls are tested");
    return batch;
}

}  // namespace

TEST_CASE("each read of a batch has its own result, and none waits", "[net][batch]") {
    auto batch = batch_of(GENERATE(Backend::kIoUring, Backend::kSystemCalls));
    std::array<SocketPair, 4> pairs;
    REQUIRE(::send(pairs[0].theirs.get(), "abc", 3, 0) == 3);
    pairs[2].theirs = {};
    REQUIRE(::send(pairs[3].theirs.get(), "too long", 8, 0) == 8);
    std::array<std::string, 4> buffers{"....", "....", "....", "...."};
    std::array<SocketBatch::Read, 4> reads;
    for (std::size_t i = 0; i < reads.size(); ++i) reads[i] = {pairs[i].ours.get(), buffers[i]};

    batch.run(reads);
    CHECK(reads[0].result == 3);
    CHECK(reads[1].result == -EAGAIN);
    CHECK(reads[2].result == 0);
    CHECK(reads[3].result == 4);
    REQUIRE(::send(pairs[1].theirs.get(), "late", 4, 0) == 4);
    CHECK(buffers == std::array<std::string, 4>{"abc.", "....", "....", "too "});
}

TEST_CASE("each write of a batch has its own result, and none waits or raises a signal", "[net][batch]") {
    auto batch = batch_of(GENERATE(Backend::kIoUring, Backend::kSystemCalls));
    std::array<SocketPair, 3> pairs;
    pairs[1].theirs = {};
    const std::string little = "abc";
    const std::string much(16 << 20, 'x');
    std::array<SocketBatch::Write, 3> writes{
        {{pairs[0].ours.get(), much}, {pairs[1].ours.get(), little}, {pairs[2].ours.get(), little}}};

    batch.run(writes);
    CHECK(writes[0].result > 0);
    CHECK(writes[0].result < std::ssize(much));
    CHECK(writes[1].result == -EPIPE);
    CHECK(writes[2].result == 3);
    batch.run(writes);
    CHECK(writes[0].result == -EAGAIN);
    CHECK(pairs[2].received_by_them() == "abcabc");
}

TEST_CASE("where io_uring is forbidden, a batch makes system calls, each once", "[net][batch]") {
    const auto forbidden = GENERATE(as<std::uint32_t>(), SYS_io_uring_setup, SYS_io_uring_enter);
    CAPTURE(forbidden);
    std::array<SocketPair, 2> pairs;
    const std::string bytes = "abc";
    std::array<SocketBatch::Write, 2> writes{{{pairs[0].ours.get(), bytes}, {pairs[1].ours.get(), bytes}}};
    bool filtered = false;
    auto backend = Backend::kIoUring;

    std::thread([&] {
        filtered = forbid_system_call(forbidden);
        SocketBatch batch(Backend::kIoUring);
        batch.run(writes);
        batch.run(writes);
        backend = batch.backend();
    }).join();
    REQUIRE(filtered);
    CHECK(backend == Backend::kSystemCalls);
    for (const auto& pair : pairs) CHECK(pair.received_by_them() == "abcabc");
}
