// Each operation completes exactly once, whatever ends it and at whatever step.
#include "tests/client/support.hpp"

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/detached.hpp>

#include <algorithm>
#include <deque>
#include <optional>
#include <vector>

using namespace zabd::client;
using namespace zabd::client::tests;

namespace {

/// One operation of each kind, under way.
class Everything {
    auto next() {
        const auto number = times_.size();
        times_.push_back(0);
        return asio::bind_cancellation_slot(signals_.emplace_back().slot(),
                                            [this, number](auto&&...) { ++times_[number]; });
    }

public:
    explicit Everything(Client& client) : watch_(client.make_watch()), other_watch_(client.make_watch()) {
        Multi multi;
        multi.check("/").create("/m");
        MultiRead reads;
        reads.get("/").children("/");
        client.create("/a", "", next());
        client.set("/a", "x", next());
        client.set_acl("/a", open_acl(), next());
        client.multi(multi, next());
        client.get("/a", {.watch = &watch_, .linearizable = true}, next());
        client.exists("/b", {.watch = &watch_}, next());
        client.children("/", next());
        client.get_acl("/a", next());
        client.multi_read(reads, next());
        client.count_descendants("/", next());
        client.ephemerals("/", next());
        client.who_am_i({}, next());
        client.sync("/", next());
        client.add_auth("digest", "a:b", next());
        client.reconfig({.leaving = "9"}, next());
        client.arm(watch_, "/", true, {}, next());
        client.remove_watches("/", WatcherType::kAny, {}, next());
        client.remove("/a", next());
        client.connected({}, next());
        watch_.next(next());
        other_watch_.next(next());
    }

    void cancel() {
        for (auto& signal : signals_) signal.emit(asio::cancellation_type::terminal);
    }
    [[nodiscard]] bool all_ended() const {
        return std::ranges::all_of(times_, [](int times) { return times > 0; });
    }
    /// How often each has completed.
    [[nodiscard]] const std::vector<int>& times() const { return times_; }

private:
    Watch watch_;
    Watch other_watch_;
    std::vector<int> times_;
    std::deque<asio::cancellation_signal> signals_;
};

enum class End : std::uint8_t { kClosed, kDestroyed, kCancelled, kDisconnected };

}  // namespace

TEST_CASE("each operation completes once, whatever ends it", "[once]") {
    const Site site;
    const auto end = GENERATE(End::kClosed, End::kDestroyed, End::kCancelled, End::kDisconnected);
    const auto delay = GENERATE(0us, 200us, 500us, 1000us, 2000us, 20000us);
    CAPTURE(static_cast<int>(end), delay.count());
    asio::io_context context;
    std::optional<Client> client(std::in_place, context, site.connection_string());
    Everything everything(*client);
    context.run_for(delay);
    switch (end) {
        case End::kClosed: client->close(asio::detached); break;
        case End::kDestroyed: client.reset(); break;
        case End::kCancelled: everything.cancel(); break;
        case End::kDisconnected: client->drop_connection(); break;
    }
    CHECK(zabd::waiting::run_until(context, [&] { return everything.all_ended(); }));
    client.reset();
    run_out(context);
    CHECK(everything.times() == std::vector<int>(everything.times().size(), 1));
}
