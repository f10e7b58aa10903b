// Writes a slice of a batch into an LMDB transaction. The last slice has the meta record, with the zxid up to which the
// after-images are complete.
//
// Memory    LMDB keeps each changed page in memory until the commit. So a slice ends at about 1.5 MiB of them.
// Errors    LMDB's code. After an error the transaction must be aborted.
#pragma once

#include "storage/checkpoint/format.hpp"
#include "storage/checkpoint/lmdb_environment.hpp"
#include "storage/checkpoint/pending_images.hpp"

#include <cstddef>

namespace zabd::storage {

/// Begins after the first `written` images of the batch. Updates `written` and `meta`.
int write_slice(const LmdbEnvironment& environment, MDB_txn* transaction, const CheckpointBatch& batch,
                std::size_t& written, CheckpointMeta& meta);

}  // namespace zabd::storage
