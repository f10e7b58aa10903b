#include "server/feed/stage_sampler.hpp"

#include "wire/jute.hpp"
#include "wire/txns.hpp"
#include "zab/history.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace zabd::server {

void StageSampler::on_batch_begin() {
    batch_began_ = Clock::now();
    if (forwarded_ && batch_began_ > frame_began_ + kForwardedMax) cancel();
}

void StageSampler::before_frame(const core::Outputs& outputs) {
    items_before_ = outputs.items.size();
    bytes_before_ = outputs.bytes.size();
    frame_began_ = Clock::now();
}

void StageSampler::after_frame(const core::ClientFrame& frame, const core::Outputs& outputs, const core::Core& core) {
    const auto client = core.inspect().brief_of(frame.connection);  // only the core knows the width of its xids
    const auto op = client.last_request.op;
    for (auto i = items_before_; i < outputs.items.size(); ++i) {
        if (const auto* append = std::get_if<core::AppendToLog>(&outputs.items[i])) {
            begin(core.inspect().zxid_applied());
            prepared(append->zxid);
            if (op == wire::OpCode::kCloseSession) steps_.prepare_close.add(nanos(prepared_at_ - frame_began_));
            return steps_.prepare.add(nanos(prepared_at_ - frame_began_));
        }
    }
    // A reply, or a packet for the leader, may have been added to the output before it.
    if (outputs.bytes.size() == bytes_before_) return;
    if (!wire::is_write(op) && std::holds_alternative<core::SendToClient>(outputs.items.back()))
        return steps_.read.add(nanos(Clock::now() - frame_began_));
    if (!wire::is_write(op) || !std::holds_alternative<core::SendToPeer>(outputs.items.back())) return;
    begin(core.inspect().zxid_applied());
    forwarded_ = {client.session, client.last_request.xid};
}

void StageSampler::on_append(const core::AppendToLog& append) {
    const auto header = forwarded_ ? wire::decoded<wire::TxnHeader>(append.txn.view()) : std::nullopt;
    if (header && forwarded_ == std::pair(header->session, header->xid)) prepared(append.zxid);
}

void StageSampler::begin(Zxid applied) {
    zxid_applied_ = applied;
    measuring_ = true;
    durable_ = applied_ = false;
    times_ = {};
    times_.queue = between(batch_began_, frame_began_);
}

void StageSampler::prepared(Zxid zxid) {
    forwarded_.reset();
    zxid_ = zxid;
    prepared_at_ = Clock::now();
    times_.prepare = between(frame_began_, prepared_at_);
}

void StageSampler::before_step(const core::Input& input) {
    const auto* durable = std::get_if<core::LogDurable>(&input);
    if (!std::holds_alternative<core::ClientFrame>(input)) step_began_ = Clock::now();  // no frame commits
    if (forwarded_ || durable_ || !durable || durable->up_to < zxid_) return;
    durable_ = true;
    durable_at_ = step_began_;
    times_.fsync = between(prepared_at_, durable_at_);
}

void StageSampler::after_step(Zxid applied) {
    if (const auto before = std::exchange(zxid_applied_, applied); !forwarded_ && before < zxid_ && zxid_ <= applied) {
        const auto took = nanos(Clock::now() - step_began_);
        steps_.apply_batch.add(took);
        steps_.apply.add(took / std::max<std::uint64_t>(zab::records_between(before, applied), 1));
    }
    if (applied_ || !durable_ || applied < zxid_) return;
    applied_ = true;
    applied_at_ = Clock::now();
    times_.quorum = between(durable_at_, step_began_);
    times_.apply = between(step_began_, applied_at_);
}

std::optional<StageTimes> StageSampler::after_outputs() {
    if (!measuring_ || !applied_) return std::nullopt;
    measuring_ = false;
    times_.reply = between(applied_at_, Clock::now());
    return times_;
}

}  // namespace zabd::server
