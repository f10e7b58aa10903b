#include "server/ensemble/member_messages.hpp"

#include "tests/catch.hpp"
#include "wire/member_report.hpp"

#include <deque>
#include <set>
#include <tuple>
#include <vector>

namespace zabd::server {
namespace {

using MessageKind = wire::MemberMessage::Kind;
using Messages = std::vector<wire::MemberMessage>;

/// Three members, whose frames wait until the test lets them travel.
class Talkers {
public:
    Talkers() {
        for (const int n : {1, 2, 3}) {
            const auto post = [this, n](ServerId peer, std::string_view frame) {
                frames.emplace_back(n, std::to_underlying(peer), frame);
                return true;
            };
            members_.try_emplace(
                n, ServerId(n), post, [this, n](auto message) { got[n].push_back(message); },
                [this, n](ServerId peer) { return shared_keys[{n, std::to_underlying(peer)}]; });
        }
    }
    MemberMessages& operator[](int n) { return members_.at(n); }

    void connect(int one, int other, bool other_announces = true) {
        (*this)[one].on_link(ServerId(other), true);
        (*this)[other].on_link(ServerId(one), true);
        REQUIRE_FALSE((*this)[other].on_frame(ServerId(one), wire::report_trailer({})));
        REQUIRE_FALSE((*this)[one].on_frame(ServerId(other), other_announces ? wire::report_trailer({}) : "a vote"));
    }
    void travel() {
        for (; !frames.empty(); frames.pop_front()) {
            const auto [from, to, frame] = frames.front();
            CHECK(frame.size() < MemberMessages::kPieceBytesMax + 100);
            REQUIRE((*this)[to].on_frame(ServerId(from), frame));
        }
    }

    std::deque<std::tuple<int, int, std::string>> frames;
    std::map<int, Messages> got;
    std::map<std::pair<int, int>, tls::TicketKeys*> shared_keys;  // by their owner and its peer

private:
    std::map<int, MemberMessages> members_;
};

wire::MemberMessage question_to(int to, std::size_t bytes = 5) {
    std::string content;
    while (content.size() < bytes) content += std::to_string(content.size());
    return {MessageKind::kQuestion, ServerId{1}, ServerId(to), 7, content.substr(0, bytes)};
}

Messages refusal_by(int server, std::string reason) {
    return {{MessageKind::kRefusal, ServerId(server), ServerId{1}, 7, std::move(reason)}};
}

TEST_CASE("the last report on a connection tells whether the peer has a plaintext port", "[server][messages]") {
    Talkers talkers;
    talkers.connect(1, 2);
    for (const bool open : {true, false, true}) {
        const wire::MemberReport report{.plaintext = open};
        REQUIRE_FALSE(talkers[2].on_frame(ServerId{1}, wire::report_trailer(report)));
        CHECK(talkers[2].plaintext_peers().contains(ServerId{1}) == open);
    }
    talkers[2].on_link(ServerId{1}, false);
    CHECK(talkers[2].plaintext_peers().empty());
}

TEST_CASE("a message of any size arrives whole, directly or through the leader", "[server][messages]") {
    constexpr auto kPiece = MemberMessages::kPieceBytesMax;
    const auto bytes = GENERATE_COPY(as<std::size_t>{}, 0, 1, kPiece, kPiece + 1, 3 * kPiece);
    const int to = GENERATE(2, 3);
    Talkers talkers;
    talkers.connect(1, 2);
    talkers.connect(2, 3);
    talkers[1].send(question_to(to, bytes), ServerId{2});
    talkers.travel();
    CHECK((talkers.got == std::map<int, Messages>{{to, {question_to(to, bytes)}}}));
}

TEST_CASE("a member that has not announced messages is sent none", "[server][messages]") {
    const int linked_to = GENERATE(1, 2);
    Talkers talkers;
    talkers.connect(1, 2);
    talkers.connect(linked_to, 3, false);
    talkers[1].send(question_to(3), ServerId{2});
    talkers.travel();
    CHECK(talkers.got[1] == refusal_by(3, "it is ZooKeeper, or has not reported yet"));
    CHECK(talkers.got[3].empty());
}

TEST_CASE("an announcement ends with its connection", "[server][messages]") {
    const bool connected_again = GENERATE(false, true);
    Talkers talkers;
    talkers.connect(1, 2);
    talkers[1].on_link(ServerId{2}, connected_again);
    talkers[1].send(question_to(2), ServerId{2});
    CHECK(talkers.frames.empty());
    CHECK(talkers.got[1] ==
          refusal_by(2, connected_again ? "it is ZooKeeper, or has not reported yet" : "it is not connected"));
}

TEST_CASE("a message that lacks a piece is dropped, and the next one arrives", "[server][messages]") {
    const int lost = GENERATE(0, 1, 2);
    Talkers talkers;
    talkers.connect(1, 2);
    talkers[1].send(question_to(2, 3 * MemberMessages::kPieceBytesMax), {});
    talkers.frames.erase(talkers.frames.begin() + lost);
    const auto next = question_to(2, 2 * MemberMessages::kPieceBytesMax);
    talkers[1].send(next, {});
    talkers.travel();
    CHECK((talkers.got[2] == Messages{next}));
}

TEST_CASE("an answer that is too large becomes a refusal", "[server][messages]") {
    Talkers talkers;
    talkers.connect(1, 2);
    talkers[2].send({MessageKind::kAnswer, {}, ServerId{1}, 7, std::string(MemberMessages::kBytesMax + 1, 'x')}, {});
    talkers.travel();
    CHECK(talkers.got[1] == refusal_by(2, "its answer is too large: ask for less"));
}

TEST_CASE("ticket keys travel only on a link that both ends allow, and are never passed on", "[server][messages]") {
    tls::TicketKeys first(std::chrono::hours{1}), second(std::chrono::hours{1});
    const auto of_first = first.rotate(), of_second = second.rotate();
    const bool allowed = GENERATE(false, true);
    Talkers talkers;
    talkers.shared_keys = {{{1, 2}, &first}, {{2, 1}, allowed ? &second : nullptr}};
    talkers.connect(1, 2);
    talkers.connect(2, 3);
    talkers.travel();
    CHECK(first.find(of_second.name()).has_value() == allowed);
    CHECK(second.find(of_first.name()).has_value() == allowed);
    for (const auto kind : {MessageKind::kTicketKeyNames, MessageKind::kTicketKeys})
        CHECK(talkers[2].on_frame(ServerId{3}, wire::encoded_piece({{kind, ServerId{3}, ServerId{1}}})));
    CHECK(talkers.frames.empty());
    CHECK(talkers.got.empty());
}

TEST_CASE("a piece that is cut short reaches neither the core nor the receiver", "[server][messages]") {
    Talkers talkers;
    const auto frame = wire::encoded_piece({question_to(2)});
    for (std::size_t bytes = 8; bytes < frame.size(); ++bytes)
        CHECK(talkers[2].on_frame(ServerId{1}, frame.substr(0, bytes)));
    CHECK(talkers.got.empty());
}

}  // namespace
}  // namespace zabd::server
