#include "storage/backup/store/open.hpp"

#include "storage/backup/store/directory_store.hpp"
#include "storage/backup/store/remote_address.hpp"

#include <unistd.h>

#include <cerrno>
#include <fstream>
#include <iostream>

namespace zabd::backup {
namespace {

/// One file in a pipe. Readers open a file more than once, so it is kept in memory, like the tree that it gives.
class PipeStore final : public Store {
public:
    PipeStore(const std::string& place, const StoreOptions& options)
        : Store({.place = place, .staging = options.staging, .only = place}) {}

    Result<void> put(const std::string& name) override {
        std::ifstream file(traits().staging / name, std::ios::binary);
        if (std::cout << file.rdbuf() << std::flush && file.peek() == std::ifstream::traits_type::eof()) return {};
        return std::unexpected(storage::system_error(errno, "standard output", "write"));
    }

    Result<std::unique_ptr<storage::Input>> get(const std::string& name, Part) override {
        if (name == "-" && ::isatty(STDIN_FILENO) == 1)
            return failure(ErrorKind::kBadConfig, "standard input is a terminal: pipe a backup into this command");
        if (!bytes_) {
            std::ifstream named;
            if (name != "-") named.open(name, std::ios::binary);
            std::istream& in = name == "-" ? std::cin : named;
            bytes_ = std::make_shared<std::string>();
            for (std::string piece(kHeadBytes, '\0'); in.read(piece.data(), std::ssize(piece)).gcount() > 0;)
                bytes_->append(piece, 0, static_cast<std::size_t>(in.gcount()));
        }
        return storage::input_of(bytes_);
    }

private:
    std::shared_ptr<std::string> bytes_;
};

}  // namespace

bool is_local_place(const std::string& place) { return place != "-" && !RemoteAddress::is_meant(place); }

std::unique_ptr<Store> open_store(const std::string& place, const StoreOptions& options) {
    if (RemoteAddress::is_meant(place)) return open_rclone_store(place, options);
    const std::filesystem::path path = place;
    std::error_code ignored;
    const auto status = std::filesystem::status(path, ignored);
    if (place == "-" || is_fifo(status)) return std::make_unique<PipeStore>(place, options);
    if (!is_regular_file(status)) return std::make_unique<DirectoryStore>(storage::real_file_system(), path);
    return std::make_unique<DirectoryStore>(storage::real_file_system(), path.parent_path(), path.filename());
}

}  // namespace zabd::backup
