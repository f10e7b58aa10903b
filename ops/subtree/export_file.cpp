#include "ops/subtree/export_file.hpp"

#include "base/plain_text.hpp"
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
#include <utility>

namespace zabd::ops::subtree {
namespace {

std::unexpected<Error> unreadable_export() {
    return failure(ErrorKind::kIo, fmt::format("cannot read the export: {}", std::strerror(errno)));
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
    std::array<char, 4096> block{};
    constexpr std::size_t kBlocksInMemory = (8 << 20) / sizeof block;
    std::unique_ptr<std::iostream> copy = std::make_unique<std::stringstream>();
    for (std::size_t blocks = 0; pipe && *copy; ++blocks) {
        if (auto file = blocks == kBlocksInMemory ? unnamed_file() : nullptr) {
            *file << copy->rdbuf();
            copy = std::move(file);
        }
        if (pipe.read(block.data(), std::ssize(block)).bad()) return unreadable_export();
        copy->write(block.data(), pipe.gcount());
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
    at_start_ = true;
    reader_ = ExportReader(incomplete_);
}

Result<std::optional<std::string>> ExportFile::next_line() {
    std::string bytes;
    if (std::getline(*in_, bytes).bad()) return unreadable_export();
    if (in_->fail()) return std::nullopt;
    auto line = plain_line(std::move(bytes), std::exchange(at_start_, false));
    if (!line) return failure(ErrorKind::kMalformed, "the export " + line.error().where);
    return *std::move(line);
}

}  // namespace zabd::ops::subtree
