// A counter that several processes change.
//
//     Counter visits(client, "/visits");
//     const auto change = co_await visits.add(1);
//     std::cout << "the visitor number " << change.after;
//
// Format    A persistent node at `path` with the number as its data (NumberForm), as for Curator's
//           DistributedAtomicLong (the default), SharedCount and DistributedAtomicInteger, or kazoo's Counter.
// Rules     If add() returns, the addition was applied exactly once. The result has the values before and after it. A
//           Counter is a SharedValue and has its other promises too (shared_value.hpp).
// Errors    If the reply to an addition is lost and the client cannot find out whether it was applied, add() throws and
//           does not retry it. With `traced` the client can find out. If the node's data have another form, functions
//           throw kMarshallingError; if a number does not fit, std::errc::result_out_of_range. Neither changes the
//           node.
// Use       A Counter may outlive the client; its functions then fail with kClosed.
#pragma once

#include "client/client.hpp"
#include "recipes/shared_value.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::recipes {

/// How the number is encoded as the data of a node.
enum class NumberForm : std::uint8_t {
    kLong,  // 8 bytes, big-endian
    kInt,   // 4 bytes, big-endian: from -2147483648 to 2147483647
    kText,  // decimal text, as kazoo's, but only whole numbers
};

/// nullopt: the number does not fit into this form.
[[nodiscard]] std::optional<std::string> encode_number(NumberForm form, std::int64_t number);
/// Empty data are 0. nullopt: the data have another form.
[[nodiscard]] std::optional<std::int64_t> decode_number(NumberForm form, std::string_view data);

struct CounterOptions {
    NumberForm form = NumberForm::kLong;
    std::int64_t initial = 0;  // the value of a node that has to be created
    bool traced = false;       // see SharedValueOptions
    client::AclList acl{};     // of the nodes that it creates; empty: the client's default
};

class Counter {
public:
    /// Throws std::errc::result_out_of_range if the initial number does not fit.
    Counter(const client::Handle& client, std::string path, const CounterOptions& options = {});

    struct Change {
        std::int64_t before = 0;
        std::int64_t after = 0;
    };

    /// Writes nothing, except that it stores an initial number other than 0 if it may.
    boost::asio::awaitable<std::int64_t> get();
    boost::asio::awaitable<Change> add(std::int64_t amount);
    boost::asio::awaitable<Change> set(std::int64_t number);
    /// Sets the number only if it is `expected`. False: it was not.
    boost::asio::awaitable<bool> compare_and_set(std::int64_t expected, std::int64_t number);

private:
    using Next = std::function<std::int64_t(std::int64_t)>;
    boost::asio::awaitable<Change> update(Next next);

    NumberForm form_;
    bool seeded_;
    std::string path_;
    SharedValue value_;
};

}  // namespace zabd::recipes
