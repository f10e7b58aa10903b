#include "wire/opcodes.hpp"

#include "tests/catch.hpp"
#include "wire/requests.hpp"

#include <span>

namespace zabd::wire {

TEST_CASE("each opcode finds its own row", "[wire][opcodes]") {
    for (const auto& row : std::span(kOpTable).subspan(1)) {
        CAPTURE(row.name);
        CHECK(&info_of(row.op) == &row);
        if (is_write(row.op)) CHECK_FALSE(row.audit_name.empty());
    }
}

TEST_CASE("a number that is no opcode is neither a read nor a write", "[wire][opcodes]") {
    const auto op = static_cast<OpCode>(GENERATE(INT32_MIN, -12, -2, 10, 116, 117, 257, INT32_MAX));
    CHECK(name_of(op) == "unknown");
    CHECK(info_of(op).kind == OpKind::kOther);
}

TEST_CASE("a multi without its end mark is malformed", "[wire][opcodes]") {
    const bool complete = GENERATE(false, true);
    const auto body = encoded(MultiHeader{.op = OpCode::kWhoAmI}) + (complete ? encoded(kMultiEnd) : "");
    Decoder in(body);
    CHECK(next_in_multi(in) == OpCode::kWhoAmI);
    CHECK_FALSE(next_in_multi(in));
    CHECK(in.failed() == !complete);
}

}  // namespace zabd::wire
