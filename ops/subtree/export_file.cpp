#include "ops/subtree/export_file.hpp"

#include "base/system/descriptor.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <sstream>

namespace zabd::ops::subtree {
namespace {

using Block = std::array<char, 4096>;

Result<std::string_view> read_block(std::istream& in, Block& block) {
    in.read(block.data(), std::ssize(block));
    if (in.bad()) return failure(ErrorKind::kIo, fmt::format("cannot read the export: {}", std::strerror(errno)));
    return std::string_view(block.data(), static_cast<std::size_t>(in.gcount()));
}

/// nullptr: none can be created.
std::unique_ptr<std::iostream> unnamed_file() {
    std::error_code error;
    auto name = (std::filesystem::temp_directory_path(error) / "zabd-import-XXXXXX").string();
    if (error || !Descriptor(::mkstemp(name.data())).valid()) return nullptr;
    auto file = std::make_unique<std::fstream>(name, std::ios::in | std::ios::out | std::ios::binary);
    ::unlink(name.c_str());
    return file;
}

Result<std::unique_ptr<std::istream>> seekable_copy(std::istream& pipe) {
    constexpr std::size_t kBlocksInMemory = (8 << 20) / sizeof(Block);
    std::unique_ptr<std::iostream> copy = std::make_unique<std::stringstream>();
    Block block{};
    for (std::size_t blocks = 0; pipe && *copy; ++blocks) {
        if (auto file = blocks == kBlocksInMemory ? unnamed_file() : nullptr) {
            *file << copy->rdbuf();
            copy = std::move(file);
        }
        const auto bytes = ZABD_TRY(read_block(pipe, block));
        *copy << bytes;
    }
    if (!copy->flush())
        return failure(ErrorKind::kIo, fmt::format("cannot copy the export to a temporary file: {}. Set TMPDIR, or "
                                                   "import from a file",
                                                   std::strerror(errno)));
    copy->seekg(0);
    return copy;
}

}  // namespace

Result<ExportFile> ExportFile::open(const std::string& name, std::string root, Incomplete incomplete) {
    auto in = std::make_unique<std::istream>(std::cin.rdbuf());
    if (name != "-") in = std::make_unique<std::ifstream>(name, std::ios::binary);
    if (!*in) return failure(ErrorKind::kBadConfig, fmt::format("cannot read {}: {}", name, std::strerror(errno)));
    if (in->tellg() < 0) in = ZABD_TRY(seekable_copy(*in));
    return ExportFile(std::move(in), std::move(root), incomplete);
}

Result<std::optional<ExportedNode>> ExportFile::next() {
    for (;;) {
        const auto line = ZABD_TRY(next_line());
        if (!line) break;
        auto node = ZABD_TRY(reader_.read_line(*line));
        if (!node) continue;
        node->path = node->path_below(root_);
        return node;
    }
    ZABD_TRY(reader_.finish());
    return std::nullopt;
}

void ExportFile::rewind() {
    in_->clear();
    in_->seekg(start_);
    decoder_ = {};
    reader_ = ExportReader(incomplete_);
}

Result<std::optional<std::string>> ExportFile::next_line() {
    while (decoder_.needs_bytes()) {
        Block block{};
        const auto bytes = ZABD_TRY(read_block(*in_, block));
        if (const auto fed = decoder_.feed(bytes, !*in_); !fed)
            return failure(ErrorKind::kMalformed, "the export " + fed.error().where);
    }
    return decoder_.take_line();
}

}  // namespace zabd::ops::subtree
