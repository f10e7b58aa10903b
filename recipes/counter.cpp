#include "recipes/counter.hpp"

#include "base/big_endian.hpp"
#include "base/number.hpp"
#include "recipes/waiting.hpp"

#include <concepts>
#include <system_error>
#include <type_traits>
#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;

namespace {

[[noreturn]] void fail_out_of_range(const std::string& path) {
    fail(std::make_error_code(std::errc::result_out_of_range), path);
}

std::string encode(NumberForm form, std::int64_t number, const std::string& path) {
    auto data = encode_number(form, number);
    if (!data) fail_out_of_range(path);
    return *std::move(data);
}

std::int64_t decode(NumberForm form, const std::string& data, const std::string& path) {
    const auto number = decode_number(form, data);
    if (number) return *number;
    const auto* expected = form == NumberForm::kText  ? "decimal text"
                           : form == NumberForm::kInt ? "4 bytes, big-endian"
                                                      : "8 bytes, big-endian";
    throw client::Failure(make_error_code(client::Errc::kMarshallingError),
                          path + ": its data are not a number in the counter's form: " + expected);
}

template <std::signed_integral Number>
std::optional<std::string> encode_bytes(std::int64_t number) {
    if (!std::in_range<Number>(number)) return std::nullopt;
    std::string data(sizeof(Number), '\0');
    store_big_endian(data.data(), static_cast<std::make_unsigned_t<Number>>(number));
    return data;
}

template <std::signed_integral Number>
std::optional<std::int64_t> decode_bytes(std::string_view data) {
    if (data.size() != sizeof(Number)) return std::nullopt;
    return static_cast<Number>(load_big_endian<std::make_unsigned_t<Number>>(data.data()));
}

}  // namespace

std::optional<std::string> encode_number(NumberForm form, std::int64_t number) {
    switch (form) {
        case NumberForm::kLong: return encode_bytes<std::int64_t>(number);
        case NumberForm::kInt: return encode_bytes<std::int32_t>(number);
        case NumberForm::kText: return std::to_string(number);
    }
    return std::nullopt;
}

std::optional<std::int64_t> decode_number(NumberForm form, std::string_view data) {
    if (data.empty()) return 0;
    switch (form) {
        case NumberForm::kLong: return decode_bytes<std::int64_t>(data);
        case NumberForm::kInt: return decode_bytes<std::int32_t>(data);
        case NumberForm::kText: return parse_number<std::int64_t>(data);
    }
    return std::nullopt;
}

Counter::Counter(const client::Handle& client, std::string path, const CounterOptions& options)
    : form_(options.form),
      seeded_(options.initial != 0),
      path_(std::move(path)),
      value_(client, path_,
             {.seed = encode(options.form, options.initial, path_), .traced = options.traced, .acl = options.acl}) {}

asio::awaitable<std::int64_t> Counter::get() {
    if (!seeded_) {
        const auto found = co_await value_.find();
        co_return found ? decode(form_, found->data, path_) : 0;
    }
    const auto value = co_await value_.get();
    co_return decode(form_, value.data, path_);
}

asio::awaitable<Counter::Change> Counter::add(std::int64_t amount) {
    const Next next = [this, amount](std::int64_t number) {
        std::int64_t sum = 0;
        if (__builtin_add_overflow(number, amount, &sum)) fail_out_of_range(path_);
        return sum;
    };
    co_return co_await update(next);
}

asio::awaitable<Counter::Change> Counter::set(std::int64_t number) {
    const Next next = [number](std::int64_t) { return number; };
    co_return co_await update(next);
}

asio::awaitable<Counter::Change> Counter::update(Next next) {
    const SharedValue::Next next_data = [&](const std::string& data) {
        return encode(form_, next(decode(form_, data, path_)), path_);
    };
    const auto change = co_await value_.update(next_data);
    co_return Change{.before = decode(form_, change.before.data, path_),
                     .after = decode(form_, change.after.data, path_)};
}

asio::awaitable<bool> Counter::compare_and_set(std::int64_t expected, std::int64_t number) {
    bool equal = false;
    const SharedValue::Next next = [&](const std::string& data) -> std::optional<std::string> {
        equal = decode(form_, data, path_) == expected;
        return equal ? std::optional(encode(form_, number, path_)) : std::nullopt;
    };
    co_await value_.update(next);
    co_return equal;
}

}  // namespace zabd::recipes
