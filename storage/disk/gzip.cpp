#include "storage/disk/gzip.hpp"

#include <zlib.h>

#include <new>
#include <utility>

namespace zabd::storage {
namespace {

constexpr int kGzipWindow = MAX_WBITS + 16;  // 16 selects the format
constexpr std::size_t kPackedBytes = 16 << 10;

class Gunzip final : public Input {
public:
    Gunzip(std::unique_ptr<Input> input, std::filesystem::path path)
        : input_(std::move(input)), path_(std::move(path)) {
        if (::inflateInit2(&stream_, kGzipWindow) != Z_OK) throw std::bad_alloc();
    }
    ~Gunzip() override { ::inflateEnd(&stream_); }
    Gunzip(const Gunzip&) = delete;
    Gunzip& operator=(const Gunzip&) = delete;

    Result<std::size_t> read(std::span<char> into) override {
        stream_.next_out = reinterpret_cast<Bytef*>(into.data());
        stream_.avail_out = static_cast<uInt>(into.size());
        while (!ended_ && stream_.avail_out != 0) {
            if (stream_.avail_in == 0) ZABD_TRY(fill());
            const int code = ::inflate(&stream_, Z_NO_FLUSH);
            if (code != Z_OK && code != Z_STREAM_END)
                return file_corruption(path_, stream_.total_in, "the compressed bytes are corrupt");
            ended_ = code == Z_STREAM_END;
        }
        return into.size() - stream_.avail_out;
    }

private:
    Result<void> fill() {
        ZABD_TRY(input_->read_up_to(kPackedBytes, packed_));
        if (packed_.empty()) return file_corruption(path_, stream_.total_in, "the compressed bytes end too early");
        stream_.next_in = reinterpret_cast<Bytef*>(packed_.data());
        stream_.avail_in = static_cast<uInt>(packed_.size());
        return {};
    }

    std::unique_ptr<Input> input_;
    std::filesystem::path path_;
    z_stream stream_{};
    std::string packed_;
    bool ended_ = false;
};

}  // namespace

std::unique_ptr<Input> gunzipped(std::unique_ptr<Input> packed, std::filesystem::path path) {
    return std::make_unique<Gunzip>(std::move(packed), std::move(path));
}

/// The fastest level, because an archive must keep up with the clients' writes.
GzipEncoder::GzipEncoder() : stream_(std::make_unique<z_stream>()) {
    if (::deflateInit2(stream_.get(), Z_BEST_SPEED, Z_DEFLATED, kGzipWindow, 8, Z_DEFAULT_STRATEGY) != Z_OK)
        throw std::bad_alloc();
}

GzipEncoder::~GzipEncoder() { ::deflateEnd(stream_.get()); }

std::string GzipEncoder::add(std::string_view bytes) { return deflate(bytes, Z_NO_FLUSH); }
std::string GzipEncoder::finish() { return deflate({}, Z_FINISH); }

std::string GzipEncoder::deflate(std::string_view bytes, int flush) {
    stream_->next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
    stream_->avail_in = static_cast<uInt>(bytes.size());
    std::string packed;
    do {
        packed.resize(packed.size() + kPackedBytes);
        stream_->next_out = reinterpret_cast<Bytef*>(&packed[packed.size() - kPackedBytes]);
        stream_->avail_out = kPackedBytes;
        ::deflate(stream_.get(), flush);
    } while (stream_->avail_out == 0);
    packed.resize(packed.size() - stream_->avail_out);
    return packed;
}

}  // namespace zabd::storage
