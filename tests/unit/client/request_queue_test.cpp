#include "client/request_queue.hpp"

#include "tests/catch.hpp"
#include "tests/unit/client/dialogue.hpp"

namespace zabd::client::tests {
namespace {

RequestNumber enqueue(RequestQueue& queue, Request request, Instant deadline = Instant::max()) {
    return queue.submit(std::move(request), Dialogue::call(std::make_shared<Outcome>()), Instant(), deadline);
}

}  // namespace

TEST_CASE("a cancelled request leaves the queue only if none of its bytes was sent", "[client][queue]") {
    const RequestMaker make("");
    RequestQueue queue;
    const auto begun = enqueue(queue, make.set("/a", "x", {}), Instant(1s));
    const std::string first(queue.to_send());
    const auto unsent = enqueue(queue, make.set("/b", "x", {}), Instant(2s));
    queue.sent(1);

    std::vector<RequestNumber> late;
    CHECK(queue.find_late(Instant(1s), late) == Instant(2s));
    CHECK(late == std::vector{begun});
    const auto cancelled = queue.cancel({begun, unsent}, Errc::kOperationTimeout);
    REQUIRE(cancelled.size() == 2);
    CHECK(cancelled[0].error == Errc::kOperationTimeout);
    CHECK(cancelled[1].error == Errc::kNotSent);
    CHECK(queue.to_send() == first.substr(1));
}

TEST_CASE("the next connection gets reads and unsent writes, and neither sent writes nor pings", "[client][queue]") {
    const RequestMaker make("");
    RequestQueue queue;
    enqueue(queue, make.set("/sent", "x", {}));
    queue.add_unmatched("a ping");
    const auto dropped_bytes = queue.bytes();
    enqueue(queue, make.get("/read", {}));
    queue.sent(queue.bytes());
    enqueue(queue, make.set("/unsent", "x", {}));
    const auto all_bytes = queue.bytes();

    const auto rewound = queue.rewind(true);
    CHECK(rewound.lost.size() == 1);
    CHECK(rewound.repeated == 1);
    CHECK(queue.to_send().size() == all_bytes - dropped_bytes);
    CHECK(queue.expire(true).size() == 1);  // the write belongs to the old session
    CHECK(queue.expects(2));
}

TEST_CASE("after the highest xid comes 1", "[client][queue]") {
    RequestQueue queue(INT32_MAX - 1);
    for (const Xid xid : {INT32_MAX, 1, 2}) {
        enqueue(queue, RequestMaker("").get("/a", {}));
        CHECK(wire::Decoder(queue.to_send().substr(wire::kFramePrefixBytes)).get_int() == xid);
        queue.sent(queue.to_send().size());
        REQUIRE(queue.expects(xid));
        CHECK_FALSE(queue.answer({}).error);
    }
}

TEST_CASE("a request fails with the error of its guard, and its bytes are freed after the reply", "[client][queue]") {
    auto read = RequestMaker("").get("/a", {});
    read.after_sync = true;
    const auto body = read.frame.substr(8);
    RequestQueue queue;
    enqueue(queue, std::move(read));
    queue.sent(queue.bytes());

    CHECK(queue.answer(Errc::kNoAuth).op == wire::OpCode::kSync);
    const auto answered = queue.answer({});
    CHECK(answered.error == Errc::kNoAuth);
    CHECK(answered.body == body);
    queue.trim();
    CHECK(queue.bytes() == 0);
}

TEST_CASE("a write with a czxid follows a sync, whose error does not hide its result", "[client][queue]") {
    RequestQueue queue;
    enqueue(queue, RequestMaker("").remove("/a", {.czxid = Zxid{7}}));
    queue.sent(queue.bytes());
    CHECK(queue.answer(Errc::kSystemError).op == wire::OpCode::kSync);
    CHECK_FALSE(queue.answer({}).error);
}

}  // namespace zabd::client::tests
