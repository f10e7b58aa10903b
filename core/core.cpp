#include "core/core.hpp"

#include "base/assert.hpp"
#include "core/core_impl.hpp"
#include "core/request.hpp"
#include "znode/prefetch.hpp"

#include <utility>

namespace zabd::core {
namespace {

/// `frames` have their length prefixes, and may be any bytes. A wrong guess only costs time, so nothing is validated.
void prefetch_for_requests(std::string_view frames, const znode::Tree& tree, const znode::Overlay& overlay) {
    znode::Prefetch nodes(tree);
    wire::Decoder stream(frames);
    while (const auto frame = stream.get_counted()) {
        wire::Decoder in(*frame);
        wire::RequestHeader header;
        wire::decode(in, header);
        const auto path = in.get_counted();
        if (path && path->starts_with('/')) nodes.add(*path, is_write(header.op) ? &overlay : nullptr);
        if (nodes.full()) break;
    }
    nodes.run();
}

}  // namespace

Core::Core(const Options& options, Recovered recovered)
    : impl_(std::make_unique<CoreImpl>(options, std::move(recovered))) {}
Core::~Core() = default;

Core::TimeSlice Core::step(const Input& input, Outputs& out) {
    const auto& work = impl_->work_;
    ZABD_ASSERT(!work.interrupted() || std::holds_alternative<TimeSpent>(input));
    bool follows_up = true;
    if (const auto* frame = std::get_if<ClientFrame>(&input)) {
        follows_up = impl_->clients_.on(*frame, out) == Clients::FollowUpWork::kAny;
    } else if (const auto* spent = std::get_if<TimeSpent>(&input)) {
        follows_up = work.interrupted();
        impl_->on(*spent, out);
    } else {
        std::visit([&](const auto& event) { impl_->on(event, out); }, input);
    }
    if (follows_up && !work.interrupted()) {
        impl_->run_follow_ups(out);
        impl_->assert_step_complete();
    }
    return work.interrupted()          ? TimeSlice::kInterrupted
           : work.time_slice_is_over() ? TimeSlice::kOver
                                       : TimeSlice::kRunning;
}

void Core::prefetch(std::string_view frames, std::span<const ConnectionId> senders) const {
    for (const auto sender : senders) impl_->clients_.connections().prefetch_client(sender);
    prefetch_for_requests(frames, impl_->pipeline_.machine().state().tree, impl_->pipeline_.proposer().overlay());
}

void Core::prefetch(std::span<const LogRecovered> records) const {
    if (!impl_->pipeline_.standalone()) return;  // a member applies them only when it has a leader
    znode::Prefetch nodes(impl_->pipeline_.machine().state().tree);
    for (const auto& record : records) nodes.add_transaction(record.txn.view());
    nodes.run();
}

bool Core::has_work() const { return impl_->has_work(); }

void Core::abandon() {
    if (impl_->pipeline_.residence() == Residence::kInMemory) impl_->pipeline_.evict_tree();
    impl_->pipeline_.abandon_if_evicted();
}

void Core::check_invariants() const {
    impl_->pipeline_.check_invariants();
    impl_->clients_.check_invariants();
}

}  // namespace zabd::core
