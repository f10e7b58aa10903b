#include "ops/subtree/state_reader.hpp"

#include <boost/system/system_error.hpp>

#include <utility>

namespace zabd::ops::subtree {
namespace {

wire::Scope scope_for(const recipes::subtree::WalkOptions& options) {
    using recipes::subtree::Detail, wire::Depth;
    const auto depth = options.depth_max > 1 ? Depth::kAll : options.depth_max == 1 ? Depth::kChildren : Depth::kNode;
    return {depth, options.detail == Detail::kContents, options.detail != Detail::kSizes, options.sorted};
}

}  // namespace

StateReader::StateReader(const client::Handle& client, std::string root, recipes::subtree::WalkOptions options,
                         bool only_walks)
    : client_(client), root_(std::move(root)), options_(std::move(options)), begun_at_(client.last_zxid()) {
    if (only_walks) {
        walk_.emplace(client_, root_, options_);
    } else {
        snapshot_.emplace(client_, root_, scope_for(options_), options_.window_bytes);
    }
}

boost::asio::awaitable<std::optional<recipes::subtree::Visit>> StateReader::next() {
    using client::Errc, recipes::subtree::Failure, recipes::subtree::Unreadable;
    try {
        if (snapshot_) {
            auto visit = co_await snapshot_->next();
            if (!visit && !has_root_) throw Failure{Errc::kNoNode, root_};
            if (visit && !visit->readable && options_.unreadable == Unreadable::kFail)
                throw Failure{Errc::kNoAuth, visit->path};
            has_root_ = true;
            co_return visit;
        }
    } catch (const boost::system::system_error& failure) {
        const auto error = failure.code();
        // In an upgrade, the member after a lost connection may be an older one.
        if (error == Errc::kSnapshotLost || (error == Errc::kUnimplemented && has_root_))
            throw Failure{Errc::kSnapshotLost, root_,
                          "the read of " + root_ + " was interrupted, and cannot go on in the same state"};
        if (error != Errc::kUnimplemented) throw Failure{error, root_};
        snapshot_.reset();
        walk_.emplace(client_, root_, options_);
        begun_at_ = client_.last_zxid();
    }
    co_return co_await walk_->next();
}

std::optional<wire::Position> StateReader::position() const {
    return snapshot_ ? std::optional(snapshot_->position()) : std::nullopt;
}

}  // namespace zabd::ops::subtree
