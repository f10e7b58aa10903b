// Reads and writes gzip as a stream, with zlib.
#pragma once

#include "storage/disk/input.hpp"

#include <filesystem>
#include <memory>
#include <string>
#include <string_view>

struct z_stream_s;

namespace zabd::storage {

inline constexpr std::string_view kGzipMagic = "\x1f\x8b";
inline constexpr const char* kGzipSuffix = ".gz";

/// Decompresses only as far as it is read. Bytes after the first member are ignored. `path` is for errors.
[[nodiscard]] std::unique_ptr<Input> gunzipped(std::unique_ptr<Input> packed, std::filesystem::path path);

class GzipEncoder {
public:
    GzipEncoder();
    ~GzipEncoder();
    GzipEncoder(const GzipEncoder&) = delete;
    GzipEncoder& operator=(const GzipEncoder&) = delete;

    /// These return the next bytes of the output.
    [[nodiscard]] std::string add(std::string_view bytes);
    [[nodiscard]] std::string finish();

private:
    std::string deflate(std::string_view bytes, int flush);

    std::unique_ptr<z_stream_s> stream_;
};

}  // namespace zabd::storage
