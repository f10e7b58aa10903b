#include "base/system/text_file.hpp"

#include "base/system/descriptor.hpp"
#include "base/system/file_call.hpp"

#include <array>
#include <cerrno>
#include <cstring>

namespace zabd {

Result<std::string> read_bytes(const std::filesystem::path& file) {
    constexpr std::size_t kBytesMax = 256 << 20;
    const FileCall call(file);
    // Not an ifstream, which lacks close-on-exec: a program that another thread starts would get a private key.
    const Descriptor input(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
    std::string bytes;
    std::array<char, 4096> part{};
    while (input.valid()) {
        const auto size = ::read(input.get(), part.data(), part.size());
        if (size == 0) return bytes;
        if (size < 0 && errno != EINTR) break;
        if (size > 0) bytes.append(part.data(), static_cast<std::size_t>(size));
        if (bytes.size() > kBytesMax) return failure(ErrorKind::kBadConfig, "has more than 256 MiB");
    }
    const std::string cause = std::strerror(errno);
    return failure(ErrorKind::kBadConfig, "cannot be read: " + cause);
}

Result<std::string> read_text(const std::filesystem::path& file, LoneCr lone_cr) {
    const auto bytes = ZABD_TRY(read_bytes(file));
    auto text = plain_text(bytes, lone_cr);
    if (!text) text.error().code = ErrorKind::kBadConfig;
    return text;
}

Result<std::string> read_first_line(const std::filesystem::path& file) {
    const auto text = ZABD_TRY(read_text(file, LoneCr::kKept));
    return text.substr(0, text.find_first_of("\r\n"));
}

}  // namespace zabd
