#include "wire/alive.hpp"

#include "wire/jute.hpp"

namespace zabd::wire {
namespace {

void alive_fields(auto& alive, auto& touches, auto&& visit) {
    visit(alive.clock_ms, alive.echoes, alive.echo_ms, alive.disk_full, alive.token, alive.number, alive.last_report,
          alive.committed, alive.lag_ms, alive.partitioned, touches);
}

}  // namespace

std::string encoded_alive(const Alive& alive) {
    std::string data;
    Encoder out(data);
    const auto write = [&](const auto&... fields) { (encode(out, fields), ...); };
    const std::optional<std::string_view> touches = alive.touches;
    alive_fields(alive, touches, write);
    if (alive.revocations) write(*alive.revocations);
    return data;
}

std::optional<Alive> decode_alive(std::string_view data) {
    Decoder in(data);
    const auto read = [&](auto&... fields) { (decode(in, fields), ...); };
    Alive alive;
    std::optional<std::string_view> touches;
    alive_fields(alive, touches, read);
    if (!in.rest().empty()) read(alive.revocations.emplace());
    if (in.failed()) return std::nullopt;
    if (touches) alive.touches.emplace(*touches);
    return alive;
}

}  // namespace zabd::wire
