// A fair read-write lock: readers share it, a writer has it alone.
//
//     ReadWriteLock lock(client, "/table/lock");
//     auto grant = co_await lock.read().acquire();
//
// Format    <path>/_c_<uuid>-__READ__N and ...-__WRIT__N: Curator's InterProcessReadWriteLock. Their twins, and the
//           nodes of Flavor::kKazoo, are for kazoo's ReadLock and WriteLock. (The ReadLock of kazoo 2.8 also
//           waits for writers after it in the queue, which wait for it: a deadlock. Its WriteLock works.)
// Order     A writer waits for all contenders before it, a reader for the nearest writer before it. So readers that
//           arrive after a waiting writer wait too, and no contender starves.
//
// read() and write() are Locks (lock.hpp) in one queue, and contenders() of either shows all of it. Neither is
// re-entrant: a client that holds the read lock and acquires the write lock waits for itself forever. (Curator allows
// its writer to take the read lock too. This library understands such nodes, but does not create them.)
#pragma once

#include "recipes/lock.hpp"

#include <string>

namespace zabd::recipes {

class ReadWriteLock {
public:
    ReadWriteLock(const client::Handle& client, const std::string& path, const LockOptions& options = {})
        : read_(client, path, options, Purpose::kRead), write_(client, path, options, Purpose::kWrite) {}

    Lock& read() { return read_; }
    Lock& write() { return write_; }

private:
    Lock read_;
    Lock write_;
};

}  // namespace zabd::recipes
