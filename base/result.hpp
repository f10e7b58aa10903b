// Errors as values: for bad input, and for operations of the system that fail.
//
// Ordinary outcomes of a client's request (NoNode, BadVersion) are wire::ErrorCode instead.
#pragma once

#include <expected>
#include <string>
#include <utility>

namespace zabd {

enum class ErrorKind {
    kMalformed,    // the bytes do not decode
    kCorrupt,      // stored data failed a check
    kUnsupported,  // well-formed, but of a kind or version that we do not handle
    kBadConfig,    // a configuration value that cannot be used
    kIo,           // the operating system returned an error; the text contains errno
    kNoSpace,      // no free disk space
    kInUse,        // held by another process
    kBadBlock,     // as kIo, for a block that the disk cannot read
};

/// `where` says what failed, and at which place: "zoo.cfg:12: tickTime=abc is not a number of ms".
struct Error {
    ErrorKind code = ErrorKind::kMalformed;
    std::string where;
};

template <class T>
using Result = std::expected<T, Error>;

inline std::unexpected<Error> failure(ErrorKind code, std::string where) {
    return std::unexpected(Error{code, std::move(where)});
}

}  // namespace zabd

/// The value of a Result. If the Result has an error, the calling function returns that error at once. Use it as a
/// whole statement or the whole right side of an `=`, and not in a coroutine:
///
///     const auto file = ZABD_TRY(open(path));
///     ZABD_TRY(file->sync_all());
#define ZABD_TRY(...)                                                           \
    __extension__({                                                             \
        auto zabd_tried = (__VA_ARGS__);                                        \
        if (!zabd_tried) return std::unexpected(std::move(zabd_tried.error())); \
        *std::move(zabd_tried);                                                 \
    })
