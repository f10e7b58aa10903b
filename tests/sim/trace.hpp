// A record of a run: a hash of all events and, on request, a text.
//
// Use       event("client {} sends xid {}", 3, 17) adds the words and the values to the hash, and prints the line to
//           standard output if `prints` is set. Values are integers and strings, never pointers. Use Message for text
//           that the server has composed: it is printed, but the hash does not depend on it.
// Invariant Equal hashes mean equal runs. They are used to compare builds by different compilers.
#pragma once

#include "tests/sim/time.hpp"

#include <fmt/format.h>

#include <concepts>
#include <cstdint>
#include <cstdio>
#include <string_view>

namespace zabd::sim {

struct Message {
    std::string_view text;
};

class Trace {
public:
    explicit Trace(bool prints) : prints_(prints) {}

    void at(Time now) { now_ = now; }

    template <class... Values>
    void event(std::string_view words, const Values&... values) {
        add(static_cast<std::uint64_t>(now_.count()));
        add(words);
        (add(values), ...);
        ++events_;
        if (prints_)
            print(fmt::vformat(fmt::string_view(words.data(), words.size()), fmt::make_format_args(values...)));
    }

    [[nodiscard]] std::uint64_t hash() const { return hash_; }
    [[nodiscard]] std::uint64_t events() const { return events_; }

private:
    void add(std::integral auto value) { add_word(static_cast<std::uint64_t>(value)); }
    void add(std::string_view text) {
        add_word(text.size());
        for (const char byte : text) hash_ = (hash_ ^ static_cast<unsigned char>(byte)) * 0x100000001b3u;  // FNV-1a
    }
    void add(Message) {}
    void add_word(std::uint64_t word) {
        hash_ = (hash_ ^ word) * 0xff51afd7ed558ccdu;
        hash_ ^= hash_ >> 33;
    }
    void print(std::string_view line) const {
        fmt::print("{:>5}.{:06} {}\n", now_.count() / 1'000'000, now_.count() % 1'000'000, line);
    }

    bool prints_;
    Time now_{0};
    std::uint64_t hash_ = 0xcbf29ce484222325u;
    std::uint64_t events_ = 0;
};

}  // namespace zabd::sim

template <>
struct fmt::formatter<zabd::sim::Message> : fmt::formatter<std::string_view> {
    auto format(zabd::sim::Message message, auto& context) const {
        return fmt::formatter<std::string_view>::format(message.text, context);
    }
};
