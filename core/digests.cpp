#include "core/digests.hpp"

#include "wire/zookeeper_txn.hpp"

namespace zabd::core {

void Digests::compare(DigestSample now, std::string_view txn, Outputs& out) {
    const auto expected = wire::read_zookeeper_txn(txn);
    if (!expected || !expected->digest) return;
    ++compared_;
    if (*expected->digest == now.digest || mismatches_++ != 0) return;
    out.items.emplace_back(Event{Event::Kind::kPeer, SessionId::kNone, now.zxid,
                                 "the tree's digest differs from the ZooKeeper leader's: mntr counts the mismatches "
                                 "(zk_digest_mismatches_count)"});
}

}  // namespace zabd::core
