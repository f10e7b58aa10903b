#include "core/image_collector.hpp"

#include "base/assert.hpp"
#include "core/ensemble/snapshot_receiver.hpp"

#include <algorithm>
#include <iterator>

namespace zabd::core {
namespace {

constexpr std::uint64_t kLogBytesPerImages = 16 << 20;

}  // namespace

void ImageCollector::add(znode::Changes& changes) {
    for (const auto& change : changes.nodes) changed_nodes_.add(change);
    std::ranges::move(changes.acls, std::back_inserter(images_.acls));
    changed_ = true;
}

void ImageCollector::add(const znode::NodeChange& change) {
    changed_nodes_.add(change);
    changed_ = true;
}

void ImageCollector::add(const SessionImage& image) {
    images_.sessions.push_back(image);
    changed_ = true;
}

void ImageCollector::expect_nodes(std::size_t count) {
    images_.nodes.reserve(images_.nodes.size() + changed_nodes_.size() + count);
}

bool ImageCollector::has_many() const {
    return changed_nodes_.size() >= kImagesPerOutput || images_.log_bytes >= kLogBytesPerImages;
}

std::optional<StateImages> ImageCollector::take(const znode::Tree& tree, Zxid zxid, Instant now) {
    ZABD_ASSERT(zxid >= zxid_taken_);
    ZABD_ASSERT(changed_ || !has_marked_nodes());
    if (!std::exchange(changed_, false)) return std::nullopt;
    images_.zxid = zxid;
    images_.digest = tree.digest();
    images_.next_node = tree.next_id();
    image_nodes(tree);
    zxid_taken_ = zxid;
    taken_at_ = now;
    return std::exchange(images_, {});
}

void ImageCollector::clear() {
    images_ = {};
    changed_nodes_ = {};
    changed_ = false;
    zxid_taken_ = {};
}

}  // namespace zabd::core
