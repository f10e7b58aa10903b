#include "net/dns/lookup.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <pthread.h>

#include <algorithm>
#include <csignal>
#include <functional>
#include <map>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

namespace zabd::dns {

namespace asio = boost::asio;
using boost::system::error_code;
using std::chrono::steady_clock;

struct Query {
    steady_clock::time_point began = steady_clock::now();
    std::optional<Answer> answer;  // guarded by the mutex of NameTable
};

namespace {

constexpr std::chrono::milliseconds kFallbackDelayMax{250};
constexpr std::chrono::microseconds kLookupPollMin{250};
constexpr std::chrono::microseconds kLookupPollMax{16'000};
constexpr std::size_t kNamesKeptMax = 1024;

Answer resolve_blocking(const std::string& name) {
    Answer answer;
    asio::io_context unused;
    for (const auto& entry : asio::ip::tcp::resolver(unused).resolve(name, "0", answer.error)) {
        const auto address = entry.endpoint().address();
        if (std::ranges::count(answer.addresses, address) == 0) answer.addresses.push_back(address);
    }
    if (!answer.error && answer.addresses.empty()) answer.error = asio::error::host_not_found;
    return answer;
}

/// Fault signals stay unblocked, or they would bypass the program's crash handler. Returns false if no thread can be
/// created.
bool detach_without_signals(std::function<void()> work) {
    sigset_t blocked, before;
    ::sigfillset(&blocked);
    for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS}) ::sigdelset(&blocked, fault);
    ::pthread_sigmask(SIG_BLOCK, &blocked, &before);
    bool started = true;
    try {
        std::thread(std::move(work)).detach();
    } catch (const std::system_error&) {
        started = false;
    }
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    return started;
}

/// The running queries and the last good answers. Never destroyed, because queries outlast main().
class NameTable {
public:
    static NameTable& get() {
        static auto& table = *new NameTable;
        return table;
    }

    /// Returns null if too many queries are running.
    std::shared_ptr<const Query> join_or_start(const std::string& name) {
        std::unique_lock lock(mutex_);
        if (const auto found = running_.find(name); found != running_.end()) return found->second;
        if (running_.size() >= running_max_) return nullptr;
        auto query = running_[name] = std::make_shared<Query>();
        lock.unlock();
        const auto work = [this, name] { finish(name, resolve_blocking(name)); };
        if (!detach_without_signals(work)) work();  // blocking the caller is better than never connecting
        return query;
    }

    /// The result of a lookup that ends now. `query` may be null.
    Answer answer_now(const std::string& name, const Query* query) {
        const std::scoped_lock lock(mutex_);
        auto answer = query != nullptr && query->answer ? *query->answer : Answer{.error = asio::error::timed_out};
        if (const auto found = cache_.find(name); answer.error && found != cache_.end()) {
            found->second.used = steady_clock::now();
            answer.addresses = found->second.addresses;
            answer.withdrawn = found->second.withdrawn;
        }
        return answer;
    }

    void limit(std::size_t count) {
        const std::scoped_lock lock(mutex_);
        running_max_ = count;
    }

private:
    struct CachedAnswer {
        Addresses addresses;
        steady_clock::time_point used;
        bool withdrawn = false;
    };

    NameTable() {
        ::pthread_atfork([] { get().mutex_.lock(); }, [] { get().mutex_.unlock(); },
                         [] {
                             get().running_.clear();
                             get().mutex_.unlock();
                         });
    }

    void finish(const std::string& name, Answer answer) {
        const std::scoped_lock lock(mutex_);
        if (!answer.error) cache_[name] = {.addresses = answer.addresses, .used = steady_clock::now()};
        if (answer.error == asio::error::host_not_found && cache_.contains(name)) cache_[name].withdrawn = true;
        if (cache_.size() > kNamesKeptMax)
            cache_.erase(std::ranges::min_element(cache_, {}, [](const auto& entry) { return entry.second.used; }));
        running_.extract(name).mapped()->answer = std::move(answer);
    }

    std::mutex mutex_;  // held during fork()
    std::map<std::string, std::shared_ptr<Query>> running_;
    std::size_t running_max_ = 256;
    std::map<std::string, CachedAnswer> cache_;
};

}  // namespace

std::string Answer::message() const {
    return error == asio::error::timed_out ? "the name server does not answer" : error.message();
}

Lookup::Lookup(std::string host, std::chrono::milliseconds timeout) : host_(std::move(host)), timeout_(timeout) {}

std::optional<Answer> Lookup::poll() {
    const auto now = steady_clock::now();  // first, so that an answer that comes during a stall counts
    if (!query_) {
        error_code is_name;
        if (const auto address = asio::ip::make_address(host_, is_name); !is_name)
            return Answer{.addresses = {address}};
        query_ = NameTable::get().join_or_start(host_);
    }
    const auto since = [now](auto then) { return std::chrono::floor<std::chrono::milliseconds>(now - then); };
    auto answer = NameTable::get().answer_now(host_, query_.get());
    const bool slow = since(query_ ? query_->began : began_) >= std::min(timeout_ / 4, kFallbackDelayMax);
    if (answer.error != asio::error::timed_out || (slow && !answer.addresses.empty()) || since(began_) >= timeout_)
        return answer;
    return std::nullopt;
}

std::chrono::nanoseconds Lookup::pause() const {
    return std::clamp<std::chrono::nanoseconds>(steady_clock::now() - began_, kLookupPollMin, kLookupPollMax);
}

Answer Lookup::wait() {
    for (;; std::this_thread::sleep_for(pause()))
        if (auto answer = poll()) return std::move(*answer);
}

Addresses last_good_answer(const std::string& name) { return NameTable::get().answer_now(name, nullptr).addresses; }

void limit_queries(std::size_t count) { NameTable::get().limit(count); }

}  // namespace zabd::dns
