#include "storage/disk/input.hpp"

#include <algorithm>
#include <utility>

namespace zabd::storage {
namespace {

class FileInput final : public Input {
public:
    explicit FileInput(std::unique_ptr<File> file) : file_(std::move(file)) {}

    Result<std::size_t> read(std::span<char> into) override {
        const auto count = ZABD_TRY(file_->read_at(position_, into));
        position_ += count;
        return count;
    }

private:
    std::unique_ptr<File> file_;
    std::uint64_t position_ = 0;
};

class StringInput final : public Input {
public:
    StringInput(std::shared_ptr<const std::string> bytes, std::unique_ptr<Input> rest)
        : bytes_(std::move(bytes)), rest_(std::move(rest)) {}

    Result<std::size_t> read(std::span<char> into) override {
        const auto count = bytes_->copy(into.data(), into.size(), position_);
        position_ += count;
        if (count == into.size() || !rest_) return count;
        const auto more = ZABD_TRY(rest_->read(into.subspan(count)));
        return count + more;
    }

private:
    std::shared_ptr<const std::string> bytes_;
    std::unique_ptr<Input> rest_;
    std::size_t position_ = 0;
};

}  // namespace

Result<void> Input::read_up_to(std::size_t count, std::string& into) {
    constexpr std::size_t kStepBytes = 1 << 20;
    into.clear();
    for (std::size_t wanted = 0; into.size() == wanted && wanted < count;) {
        const auto before = into.size();
        wanted += std::min(count - before, kStepBytes);
        into.resize(wanted);
        const auto more = ZABD_TRY(read(std::span(into).subspan(before)));
        into.resize(before + more);
    }
    return {};
}

Result<std::unique_ptr<Input>> open_input(FileSystem& files, const std::filesystem::path& path) {
    auto file = ZABD_TRY(files.open_to_read(path));
    return std::make_unique<FileInput>(std::move(file));
}

std::unique_ptr<Input> input_of(std::shared_ptr<const std::string> bytes, std::unique_ptr<Input> rest) {
    return std::make_unique<StringInput>(std::move(bytes), std::move(rest));
}

std::unexpected<Error> file_corruption(const std::filesystem::path& path, std::uint64_t offset, std::string_view what) {
    return failure(ErrorKind::kCorrupt,
                   path.string() + ": " + std::string(what) + " at byte " + std::to_string(offset));
}

}  // namespace zabd::storage
