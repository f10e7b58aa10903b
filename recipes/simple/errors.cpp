// The errors of client and recipes as one Error.
#include "client/error.hpp"
#include "recipes/lock_queue.hpp"
#include "recipes/simple/access.hpp"

#include <system_error>
#include <utility>

namespace zabd::simple {
namespace {

constexpr bool same_number(Errc outer, auto inner) { return std::to_underlying(outer) == std::to_underlying(inner); }

static_assert(same_number(Errc::kNotSent, client::Errc::kNotSent));
static_assert(same_number(Errc::kRequestTooLarge, client::Errc::kRequestTooLarge));
static_assert(same_number(Errc::kPositionTooOld, client::Errc::kPositionTooOld));
static_assert(same_number(Errc::kOtherHistory, client::Errc::kOtherHistory));
static_assert(same_number(Errc::kSnapshotLost, client::Errc::kSnapshotLost));
static_assert(same_number(Errc::kTokenUnknown, client::Errc::kTokenUnknown));
static_assert(same_number(Errc::kTokenExpired, client::Errc::kTokenExpired));
static_assert(same_number(Errc::kTokenRevoked, client::Errc::kTokenRevoked));
static_assert(same_number(Errc::kCertificateRevoked, client::Errc::kCertificateRevoked));
static_assert(same_number(Errc::kMixedContenders, recipes::LockErrc::kMixedContenders));
static_assert(same_number(Errc::kContenderGone, recipes::LockErrc::kContenderGone));
static_assert(same_number(Errc::kLimitDiffers, recipes::LockErrc::kLimitDiffers));
static_assert(same_number(Errc::kFenced, recipes::LockErrc::kFenced));
static_assert(same_number(Errc::kOpenPath, recipes::LockErrc::kOpenPath));

std::error_code inner_code(Errc code) {
    const int number = std::to_underlying(code);
    return {number, number < 0 ? client::category() : recipes::lock_category()};
}

}  // namespace

bool Error::is_retryable() const noexcept { return client::is_retryable(inner_code(code_)); }

bool Error::may_have_been_applied() const noexcept { return client::may_have_been_applied(inner_code(code_)); }

Error outer_error(const std::error_code& error, const std::string& text) {
    if (error == std::errc::result_out_of_range || error == std::errc::no_buffer_space)
        return {Errc::kOutOfRange, text};
    const bool ours = error.category() == client::category() || error.category() == recipes::lock_category();
    return {ours ? static_cast<Errc>(error.value()) : Errc::kSystemError, text};
}

Error unconfirmed(const Origin& origin, const std::string& what) {
    auto text = what + ": no server has confirmed it in time";
    try {
        origin.thread->run(origin.handle.connected(Millis(1)));
    } catch (const boost::system::system_error& failure) {
        text.append("; still ").append(failure.what());
    }
    return {Errc::kOperationTimeout, text};
}

bool unless_closed(bool otherwise, const std::function<bool()>& work) {
    try {
        return work();
    } catch (const Error& error) {
        if (error.code() != Errc::kClosed) throw;
        return otherwise;
    }
}

}  // namespace zabd::simple
