#include "core/ensemble/snapshot_receiver.hpp"

#include "base/assert.hpp"
#include "core/full_state.hpp"
#include "znode/path.hpp"

#include <utility>

namespace zabd::core {
std::size_t SnapshotReceiver::feed(std::string_view bytes, Outputs& out) {
    elements_.clear();
    const auto used = decoder_.feed(bytes, elements_);
    for (auto& element : elements_) {
        if (!state_.add(std::move(element), images_)) {
            failed_ = true;
            return used;
        }
        if (images_.nodes.size() >= kImagesPerOutput || memory_bytes() - memory_bytes_put_ >= kImageBytesPerPart)
            put(out);
    }
    if (!decoder_.finished()) return used;
    failed_ = !fits();
    if (!failed_) put(out);
    return used;
}

bool SnapshotReceiver::fits() const {
    if (fuzzy_) return state_.tree().find(znode::kRootPath) != nullptr;
    bool fits = state_.tree().find(znode::kRootPath) != nullptr;
    state_.tree().for_each_ephemeral_owner([&](SessionId owner) { fits = fits && state_.sessions().is_open(owner); });
    return fits;
}

bool SnapshotReceiver::has_tenants() const {
    const auto* records = state_.tree().find(znode::kTenantsPath);
    return records != nullptr && records->child_count() != 0;
}

void SnapshotReceiver::put(Outputs& out) {
    memory_bytes_put_ = memory_bytes();
    images_.zxid = zxid_;
    images_.digest = state_.tree().digest();
    images_.next_node = state_.next_node();
    out.items.emplace_back(PutInstall{!std::exchange(begun_, true), std::exchange(images_, {})});
}

Replacement SnapshotReceiver::take() {
    ZABD_ASSERT(complete());
    auto loaded = state_.finish();
    return {std::move(loaded.state), std::move(loaded.sessions), zxid_};
}

}  // namespace zabd::core
