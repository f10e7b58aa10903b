#include "tests/sim/checkers/session_order.hpp"

#include <fmt/format.h>

namespace zabd::sim {
namespace {

/// 0 stands for no request. After the highest xid comes 1, so the upper half is the earlier one.
bool sent_before(Xid one, Xid other) {
    const auto rank = [](Xid xid) { return xid == 0 ? INT32_MIN : xid > INT32_MAX / 2 ? xid - INT32_MAX : xid; };
    return rank(one) < rank(other);
}

}  // namespace

void SessionOrderChecker::on_committed(const Committed& committed, const Model&) {
    const auto& header = committed.record.header;
    if (!committed.first || !committed.record.request || committed.outcome.error != wire::ErrorCode::kOk) return;
    auto& session = sessions_[header.session];
    if (sent_before(header.xid, session.done))
        violated("I-ORDER", fmt::format("xid {} of session {:#x} is carried out as {:#x}, after its xid {}", header.xid,
                                        number(header.session), header.zxid.value, session.done));
    session = {.done = header.xid, .written = header.xid, .written_as = header.zxid};
}

void SessionOrderChecker::on_reply(const Reply& reply, const Model&) {
    if (reply.asked.xid <= 0 || reply.header.error == wire::ErrorCode::kSystemError)
        return;  // says nothing of the tree
    auto& session = sessions_[reply.session];
    if (sent_before(session.written, reply.asked.xid) && reply.header.zxid < session.written_as)
        violated("I-ORDER", fmt::format("xid {} of session {:#x} is answered at {:#x}, and its xid {} became {:#x}",
                                        reply.asked.xid, number(reply.session), reply.header.zxid.value,
                                        session.written, session.written_as.value));
    if (sent_before(session.done, reply.asked.xid)) session.done = reply.asked.xid;
}

}  // namespace zabd::sim
