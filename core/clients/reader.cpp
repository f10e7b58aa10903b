#include "core/clients/reader.hpp"

#include "base/assert.hpp"
#include "core/clients/reads.hpp"
#include "core/clients/set_watches.hpp"

namespace zabd::core {

using wire::ErrorCode;
using wire::OpCode;

void Reader::answer(Client& client, const Request& request, Outputs& out) {
    ZABD_ASSERT(core_.pipeline.is_consistent());
    ZABD_ASSERT(!client.unsent.has_events());
    const auto op = request.header.op;
    const auto space = replies_.reply_bytes_allowed(client);
    const auto too_large = [&] { return client.hit(Limit::kAnswerBytes, wire::name_of(op)); };
    if (space == 0) return close_at(too_large(), client, out);
    znode::Permissions permissions(client.identities);
    const ReadContext context{core_.pipeline.state(),          watches_, client, permissions, core_.work, out, space,
                              core_.options.prepare.check_acls};
    const auto bytes_before = out.bytes.size();
    const auto work_before = core_.work.counted();
    core_.work.add(Work::of_bytes(request.frame.size()));
    ReadOutcome outcome;
    if (op == OpCode::kSetWatches || op == OpCode::kSetWatches2) {
        // Clients take no notice of an error here, and would miss events.
        if (watches_.over_budget()) return close_at(client.hit(Limit::kWatchMemory), client, out);
        outcome.error = set_watches(op, request.body, context, event_history_,
                                    [&](Zxid zxid, wire::EventType type, std::string_view path) {
                                        replies_.send_missed_event(client, zxid, type, path, out);
                                    });
    }
    ReplyWriter writer(out.bytes);
    if (op == OpCode::kSync) {
        const auto sync = wire::decoded<wire::NullablePathRequest>(request.body);
        if (sync) wire::encode(writer.encoder(), wire::PathReply{sync->path});
        outcome.error = sync ? ErrorCode::kOk : ErrorCode::kMarshallingError;
    } else if (is_read(op)) {
        outcome = read(op, request.body, context, writer.encoder());
    }
    if (outcome.refused_bytes != 0 && op == OpCode::kMultiRead) {
        out.items.emplace_back(client.hit(Limit::kMultiReadBytes));
    } else if (outcome.refused_bytes > replies_.buffers().answer_bytes_max()) {
        out.items.emplace_back(too_large());
    } else if (outcome.refused_bytes != 0) {
        return close_at(too_large(), client, out);
    }
    replies_.send_reply(
        client, writer,
        {{request.header.xid, core_.zxid_applied(), outcome.error}, request.since, outcome.keep_body, op}, out);
    loads_.note(client, request, {out.bytes.size() - bytes_before, core_.work.counted() - work_before});
}

void Reader::close_at(LimitHit hit, Client& client, Outputs& out) {
    out.items.emplace_back(std::move(hit));
    replies_.close(client, out);
}

}  // namespace zabd::core
