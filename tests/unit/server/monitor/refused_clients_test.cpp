#include "server/monitor/refused_clients.hpp"

#include "tests/catch.hpp"

using namespace zabd;
using namespace zabd::server;
using core::Event;
using net::Refusal;

TEST_CASE("the log says why a connection is refused", "[server][refused_clients]") {
    struct Case {
        Refusal::Reason reason;
        const char* text;
        LogTopic kind;
    };
    using enum Refusal::Reason;
    const auto c = GENERATE(values<Case>({
        {kAddressFull, "it has 60 connections, as many as maxClientCnxns allows", LogTopic::kClientOverLimit},
        {kFull, "all connections are in use: raise maxCnxns or ulimit -n", LogTopic::kClientOverLimit},
        {kTooLong, "its request has 5000000 bytes, but jute.maxbuffer is 1048575", LogTopic::kClientRequestTooLong},
        {kTls, "it speaks TLS, but the client port does not: see secureClientPort", LogTopic::kClientProtocol},
        {kHttp, "it speaks HTTP, but this is the client port: see admin.serverPort", LogTopic::kClientProtocol},
        {kNoFrame, "it sent a negative frame length, which no ZooKeeper client does", LogTopic::kClientProtocol},
    }));
    const Refusal refusal{.reason = c.reason, .address = "10.0.0.7", .frame_bytes = 5'000'000};
    CHECK(text_of(refusal, {}) == std::string("refused client address=10.0.0.7: ") + c.text);
    CHECK(kind_of(refusal) == c.kind);
}

TEST_CASE("the log says why a session is refused", "[server][refused_clients]") {
    const Event password{Event::Kind::kPasswordRefused, SessionId{0x1a}, Zxid{7}, "10.0.0.7"};
    CHECK(refusal_of(password) == LogTopic::kClientPassword);
    CHECK(refusal_text(password, Zxid{7}, false) == "refused client address=10.0.0.7: wrong password for session=0x1a");

    const Event ahead{Event::Kind::kClientAhead, SessionId::kNone, Zxid{0x900000000}, "10.0.0.7"};
    CHECK(refusal_of(ahead) == LogTopic::kClientAhead);
    CHECK(refusal_text(ahead, Zxid{0x12}, false) ==
          "refused client address=10.0.0.7: it has seen zxid=0x900000000, but this server has only 0x12. If this "
          "server has lost data or runs on an old backup, restart the client");
    CHECK(refusal_text(ahead, Zxid{0x12}, true) ==
          "refused client address=10.0.0.7: it has seen zxid=0x900000000, but this server has only 0x12. The client "
          "has to connect to a member that is up to date");

    CHECK_FALSE(refusal_of({Event::Kind::kSessionRefused, SessionId{0x1a}, Zxid{7}, "10.0.0.7"}));
    CHECK_FALSE(refusal_of({Event::Kind::kRole, SessionId::kNone, Zxid{7}, "looking"}));
}
