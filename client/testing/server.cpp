#include "client/testing/server.hpp"

#include "base/system/descriptor.hpp"
#include "base/system/spawn_program.hpp"
#include "client/blocking.hpp"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <sstream>
#include <stdexcept>
#include <string_view>
#include <system_error>
#include <tuple>
#include <utility>

namespace zabd::testing {
namespace {

namespace fs = std::filesystem;

constexpr auto kSettings =
    "tickTime=100\n"
    "minSessionTimeout=100\n"
    "maxSessionTimeout=60000\n"
    "clientPort=2181\n"  // overridden by --port
    "clientPortAddress=127.0.0.1\n"
    "admin.enableServer=false\n";

/// A shell that starts the server, prints the server's process id, and kills the server when its own input ends. The
/// kernel closes that input when the test ends, even after a crash, so no server is left running.
constexpr auto kKeeper = R"(sh -c 'echo $$; exec "$@"' sh "$@" & exec >/dev/null 2>&1; read -r end; kill -9 $!; wait)";

struct Pipe {
    Pipe() {
        std::array<int, 2> ends{};
        if (::pipe2(ends.data(), O_CLOEXEC) != 0) throw std::system_error(errno, std::generic_category(), "pipe");
        out = Descriptor(ends[0]);
        in = Descriptor(ends[1]);
    }
    Descriptor out;  // the end to read from
    Descriptor in;   // the end to write to
};

fs::path make_directory() {
    auto name = (fs::temp_directory_path() / "zabd-test-XXXXXX").string();
    if (::mkdtemp(name.data()) == nullptr) throw std::system_error(errno, std::generic_category(), name);
    return name;
}

std::string program() {
    const char* named = std::getenv("ZABD");
    return named == nullptr ? "zabd" : named;
}

}  // namespace

Server::Server(const std::string& settings) : directory_(make_directory()) {
    owner_.claim();
    std::ofstream(directory_ / "zoo.cfg") << kSettings << "dataDir=" << (directory_ / "data").string() << '\n'
                                          << settings << '\n';
    try {
        start();
    } catch (...) {
        fs::remove_all(directory_);
        throw;
    }
}

Server::~Server() {
    if (owner_.inherited()) return;
    stop();
    std::error_code ignored;
    fs::remove_all(directory_, ignored);
}

void Server::start() {
    if (life_ >= 0) return;
    Pipe life;
    Pipe output;
    const auto keeper = spawn_program(
        {.arguments = {"/bin/sh", "-c", kKeeper, "sh", program(), directory_ / "zoo.cfg", "--port", port_},
         .redirections = {
             {STDIN_FILENO, life.out.get()}, {STDOUT_FILENO, output.in.get()}, {STDERR_FILENO, directory_ / "log"}}});
    if (!keeper) throw std::system_error(keeper.error(), std::generic_category(), "/bin/sh");
    keeper_ = *keeper;
    life_ = client::open_private([&] { return life.in.release(); });
    output.in.close();  // so that read() reports the end when the server ends
    read_address(output.out.get());
}

/// Reads two lines: the server's process id, and "zabd 1.2.3 listens on 127.0.0.1:40123, ...".
void Server::read_address(int output) {
    std::string text;
    std::array<char, 512> buffer{};
    constexpr std::string_view kBefore = " listens on ";
    for (;;) {
        const auto begin = text.find(kBefore);
        const auto end = text.find(',', begin);
        if (begin != std::string::npos && end != std::string::npos) {
            address_ = text.substr(begin + kBefore.size(), end - begin - kBefore.size());
            port_ = address_.substr(address_.rfind(':') + 1);
            server_ = static_cast<pid_t>(std::stol(text));
            return;
        }
        const auto size = ::read(output, buffer.data(), buffer.size());
        if (size < 0 && errno == EINTR) continue;
        if (size <= 0) break;
        text.append(buffer.data(), static_cast<std::size_t>(size));
    }
    stop();
    throw std::runtime_error("zabd::testing::Server: " + program() + " did not start: " + log_text());
}

std::string Server::log_text() const {
    std::ostringstream text;
    text << std::ifstream(directory_ / "log").rdbuf();
    return text.str();
}

void Server::stop() {
    if (life_ < 0) return;
    client::forget_private(life_);
    ::close(std::exchange(life_, -1));
    while (::waitpid(keeper_, nullptr, 0) < 0 && errno == EINTR) {
    }
    server_ = -1;
}

void Server::pause() { signal(SIGSTOP); }

void Server::resume() { signal(SIGCONT); }

void Server::signal(int number) const {
    if (server_ > 0) ::kill(server_, number);
}

void Server::expire(const client::Handle& client) const {
    const client::Options options{.session = client.session(), .renew_session = false};
    if (options.session->id == SessionId::kNone) {
        throw std::runtime_error("zabd::testing::Server: the client has no session to expire");
    }
    try {
        // Repeated, because the client may resume its session before this connection has closed it.
        for (;;) client::BlockingClient(address_, options).close();
    } catch (const boost::system::system_error& over) {
        if (over.code() != client::Errc::kSessionExpired) throw;
    }
}

}  // namespace zabd::testing
