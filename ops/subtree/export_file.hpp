// An export in a file or a pipe, which can be read more than once. So an import checks all of it before it writes.
//
// Bounds    A large export from a pipe is copied to a file without a name in TMPDIR. If no file can be created there,
//           as in a read-only container, it stays in memory.
// Errors    those of export_reader.hpp; kBadConfig if the file cannot be opened; kIo.
#pragma once

#include "ops/subtree/export_reader.hpp"

#include <istream>
#include <memory>

namespace zabd::ops::subtree {

class ExportFile {
public:
    /// "-": standard input. The exported root gets the path `root`.
    [[nodiscard]] static Result<ExportFile> open(const std::string& name, std::string root, Incomplete incomplete);

    /// With its new, absolute path. nullopt: the export has ended, and is acceptable.
    [[nodiscard]] Result<std::optional<ExportedNode>> next();
    void rewind();
    /// About the lines since the last rewind().
    [[nodiscard]] std::optional<std::string> warning() const { return reader_.warning(); }

private:
    ExportFile(std::unique_ptr<std::istream> in, std::string root, Incomplete incomplete)
        : in_(std::move(in)),
          start_(in_->tellg()),
          root_(std::move(root)),
          incomplete_(incomplete),
          reader_(incomplete) {}
    Result<std::optional<std::string>> next_line();

    std::unique_ptr<std::istream> in_;
    std::streampos start_;
    std::string root_;
    Incomplete incomplete_;
    bool at_start_ = true;
    ExportReader reader_;
};

}  // namespace zabd::ops::subtree
