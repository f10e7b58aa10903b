// Collects what has changed in the state since the checkpoint last got images of it.
//
// Use       The caller reports every change of one state. clear() begins anew, for another state. The first take()
//           returns images even if nothing has changed: they record that a state exists.
// Rules     A node is only marked when it changes, and take() makes its image (znode/changed_nodes.hpp). While any node
//           is marked, no node may move in memory.
// Invariant The images of take() turn the state of the previous take() into the present one. Their zxids never fall.
#pragma once

#include "base/ids.hpp"
#include "base/state_images.hpp"
#include "base/time.hpp"
#include "znode/apply.hpp"
#include "znode/changed_nodes.hpp"
#include "znode/tree.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

namespace zabd::core {

class ImageCollector {
public:
    /// `first`: what the checkpoint lacks of the state as it is now.
    explicit ImageCollector(StateImages first) : images_(std::move(first)) {}

    /// Takes the ACL lists out of `changes`.
    void add(znode::Changes& changes);
    void add(const znode::NodeChange& change);
    void add(const SessionImage& image);
    /// The size of a transaction whose changes were added.
    void add_log_bytes(std::uint64_t bytes) { images_.log_bytes += bytes; }

    /// So many more nodes are about to change.
    void expect_nodes(std::size_t count);
    /// Makes the images of the marked nodes now, so that take() has less to do.
    void image_nodes(const znode::Tree& tree) { changed_nodes_.take(tree, images_.nodes); }
    [[nodiscard]] bool has_marked_nodes() const { return changed_nodes_.size() != 0; }

    /// So much has changed that the images should be taken without delay.
    [[nodiscard]] bool has_many() const;
    [[nodiscard]] Instant taken_at() const { return taken_at_; }
    /// `tree` must hold exactly the transactions up to `zxid`. nullopt: nothing has changed.
    [[nodiscard]] std::optional<StateImages> take(const znode::Tree& tree, Zxid zxid, Instant now);
    /// The state was replaced by one that the checkpoint has already.
    void clear();

private:
    StateImages images_;
    znode::ChangedNodes changed_nodes_;  // their images are not in images_ yet
    bool changed_ = true;
    Zxid zxid_taken_;
    Instant taken_at_{};
};

}  // namespace zabd::core
