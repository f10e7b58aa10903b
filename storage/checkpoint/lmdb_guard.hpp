// Turns corruption that would crash LMDB into an error. LMDB trusts its pages: a corrupt one may make it fail an
// assertion or read any address, and a block that the disk cannot read raises SIGBUS in the map.
//
// - Failed assertions and signals both jump back to guarded(). So the call must hold no lock and no object with a
//   destructor, and the cursor or write transaction that it used may only be closed afterwards.
// - The signal handlers belong to the whole process. Outside guarded() they pass a signal on to the former ones.
// - A write on a corrupt page that does not crash may still do harm.
#pragma once

#include <lmdb.h>
#include <setjmp.h>

#include <string_view>

namespace zabd::storage {

/// Installs the handlers. Call it before the first guarded() call on this environment.
void guard_environment(MDB_env* env);

/// The jump target of this thread after a crash in LMDB; nullptr outside guarded().
sigjmp_buf*& guard_jump_buffer();

/// Returns the code of `call()`, or MDB_CORRUPTED if it crashed.
template <class Call>
[[gnu::noinline]] int guarded(const Call& call) {
    sigjmp_buf jump_buffer;
    if (sigsetjmp(jump_buffer, 0) != 0) return MDB_CORRUPTED;
    guard_jump_buffer() = &jump_buffer;
    const int code = call();
    guard_jump_buffer() = nullptr;
    return code;
}

// Converts between bytes and LMDB's values, without copying them.

inline MDB_val borrowed(std::string_view bytes) { return {bytes.size(), const_cast<char*>(bytes.data())}; }
inline std::string_view view_of(const MDB_val& value) {
    return {static_cast<const char*>(value.mv_data), value.mv_size};
}

}  // namespace zabd::storage
