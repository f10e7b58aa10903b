// Followers of a prefix, each on its own connection, and one writer: for zabd's feed, its HTTP stream and etcd's gRPC watch.
//
// Rules     Each value begins with a mark and its number. A follower only searches its payload for these, so all protocols
//           cost this program about the same. A number that is skipped or repeated ends the run.
// Source    RFC 9113 and 7541 for HTTP/2; etcd's rpc.proto.
#include "tests/bench/failure.hpp"
#include "tests/bench/session.hpp"
#include "wire/feed.hpp"

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <bitset>
#include <iostream>
#include <memory>

namespace zabd::bench {
namespace {

constexpr std::string_view kMark = "~follow~";
constexpr std::size_t kWritesMax = 64;  // in flight
constexpr std::size_t kNumberBytes = 8;
constexpr std::size_t kLabelBytes = kMark.size() + kNumberBytes;

struct Options {
    std::string protocol;
    std::uint16_t port = 0;
    std::uint16_t http_port = 0;
    std::string http_request;
    pid_t pid = 0;
    std::string prefix = "/follow";
    std::size_t keys = 16;
    std::size_t followers = 1;
    std::size_t value_bytes = 100;
    std::size_t window = 16;
    double seconds = 2;
};

/// A connection, and the values that it has got. etcd may commit concurrent writes in any order.
class Link {
public:
    Link(const sockaddr_in& server, std::size_t number) : stream_(connect_to(server, source_address(number / 5000))) {}
    virtual ~Link() = default;

    virtual void receive(std::string_view bytes) = 0;
    /// Only the writer is asked.
    virtual void write(const std::string& /*key*/, const std::string& /*value*/) { throw Failure("it cannot write"); }

    Stream& stream() { return stream_; }
    [[nodiscard]] bool is_ready() const { return ready_; }
    /// The numbers of the values that receive() has found. The caller clears it.
    std::vector<std::size_t>& arrived() { return arrived_; }

protected:
    void search(std::string_view payload) {
        ready_ = true;
        const auto kept = tail_.size();
        tail_.append(payload.substr(0, kLabelBytes - 1));
        if (kept != 0) find_labels(tail_);
        find_labels(payload);
        if (payload.size() >= kLabelBytes) tail_ = payload.substr(payload.size() - (kLabelBytes - 1));
        tail_.erase(0, tail_.size() - std::min(tail_.size(), kLabelBytes - 1));
    }

    Stream stream_;
    bool ready_ = false;

private:
    void find_labels(std::string_view text) {
        for (auto at = text.find(kMark); at != text.npos && at + kLabelBytes <= text.size();
             at = text.find(kMark, at + kLabelBytes))
            note(std::stoul(std::string(text.substr(at + kMark.size(), kNumberBytes))));
    }

    void note(std::size_t number) {
        if (number < awaited_ || seen_.test(number - awaited_)) throw Failure("a follower has got a value twice");
        for (seen_.set(number - awaited_); seen_[0]; seen_ >>= 1) ++awaited_;
        arrived_.push_back(number);
    }

    std::string tail_;              // too short for a label
    std::size_t awaited_ = 0;       // the lowest number that has not arrived
    std::bitset<kWritesMax> seen_;  // from that number on
    std::vector<std::size_t> arrived_;
};

class HttpLink : public Link {
public:
    HttpLink(const sockaddr_in& server, std::size_t number, const std::string& request) : Link(server, number) {
        stream_.out() = request;
    }

    void receive(std::string_view bytes) override {
        if (!ready_ && !bytes.starts_with("HTTP/1.1 200")) throw Failure("refused: " + std::string(bytes));
        search(bytes);
    }
};

class ZabdLink : public Link {
public:
    /// Without a root, it is the writer.
    ZabdLink(const sockaddr_in& server, std::size_t number, std::string root)
        : Link(server, number), root_(std::move(root)) {
        append_handshake(stream_.out(), kSessionTimeout);
    }

    void receive(std::string_view bytes) override {
        splitter_.feed(bytes);
        while (const auto frame = splitter_.next()) {
            if (std::exchange(has_session_, true)) {
                handle(*frame);
            } else {
                append_request(stream_.out(), ++xid_, wire::OpCode::kExists, wire::ReadRequest{"/"});
            }
        }
    }

    void write(const std::string& key, const std::string& value) override {
        append_request(stream_.out(), ++xid_, wire::OpCode::kSetData,
                       wire::SetDataRequest{key, std::string_view(value)});
    }

private:
    struct Follow {
        wire::ReadRequest read;
        wire::SubtreeRequest subtree;
        static void fields(auto& self, auto&& visit) { visit(self.read, self.subtree); }
    };

    void handle(std::string_view frame) {
        wire::Decoder in(frame);
        wire::ReplyHeader header;
        wire::decode(in, header);
        if (header.error != wire::ErrorCode::kOk) throw Failure("zabd has refused a request");
        if (root_.empty()) ready_ = true;
        if (header.xid == 1 && !root_.empty()) follow({.zxid = header.zxid});
        if (header.xid != wire::kXidFeed) return;
        wire::BatchHead head;
        wire::decode(in, head);
        if (head.status > wire::BatchStatus::kPaused) throw Failure("zabd has ended a feed");
        search(in.rest());
        if (head.status == wire::BatchStatus::kPaused) follow(head.position);
    }

    void follow(wire::Position after) {
        std::string frame;
        append_request(frame, ++xid_, wire::OpCode::kExists,
                       Follow{{root_}, {wire::SubtreeRequest::Action::kFollow, 1, {}, after}});
        wire::Encoder(stream_.out()).put_counted(frame.append(wire::kSubtreeMark).substr(wire::kFramePrefixBytes));
    }

    std::string root_;
    wire::FrameSplitter splitter_{kReplyBytesMax};
    bool has_session_ = false;
    Xid xid_ = 0;
};

/// Its windows for receiving are the largest that HTTP/2 allows, so etcd never waits for them.
class EtcdLink : public Link {
public:
    /// Without a prefix, it is the writer.
    EtcdLink(const sockaddr_in& server, std::size_t number, const std::string& prefix)
        : Link(server, number), writes_(prefix.empty()) {
        constexpr std::uint32_t kInitialWindowSetting = 4;
        stream_.out() = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
        send(kSettings, 0, 0, big_endian(kInitialWindowSetting, 2) + big_endian(kWindowMax, 4));
        send(kWindowUpdate, 0, 0, big_endian(kWindowMax - kFirstWindow, 4));
        if (writes_) return;
        // A WatchRequest with a create_request for the keys from "prefix/" up to "prefix0".
        call("/etcdserverpb.Watch/Watch", field(1, field(1, prefix + "/") + field(2, prefix + "0")));
    }

    void receive(std::string_view bytes) override {
        while (!bytes.empty()) {
            if (head_.size() < kHeadBytes) {
                head_.append(take(bytes, kHeadBytes - head_.size()));
                if (head_.size() < kHeadBytes) return;
                left_ = number_in(std::string_view(head_).substr(0, 3));
            }
            const auto piece = take(bytes, left_);
            left_ -= piece.size();
            if (head_[3] == kData) {
                receive_data(piece);
            } else {
                control_.append(piece);
            }
            if (left_ == 0) end_frame();
        }
    }

    void write(const std::string& key, const std::string& value) override {
        puts_.push_back(field(1, key) + field(2, value));
        send_puts();
    }

private:
    enum Type : char { kData, kHeaders, kReset = 3, kSettings, kPing = 6, kGoAway, kWindowUpdate };
    static constexpr char kAck = 1, kEndStream = 1, kEndHeaders = 4;
    static constexpr std::size_t kHeadBytes = 9, kMessageHeadBytes = 5, kFrameBytesMax = 16384;
    static constexpr std::size_t kFirstWindow = 65535, kWindowMax = INT32_MAX;

    static std::string_view take(std::string_view& bytes, std::size_t count) {
        const auto taken = bytes.substr(0, count);
        bytes.remove_prefix(taken.size());
        return taken;
    }
    static std::string big_endian(std::size_t number, std::size_t bytes) {
        std::string text;
        while (bytes != 0) text += static_cast<char>(number >> (8 * --bytes));
        return text;
    }
    static std::size_t number_in(std::string_view bytes) {
        std::size_t number = 0;
        for (const char byte : bytes) number = number << 8 | static_cast<unsigned char>(byte);
        return number;
    }
    /// Of protobuf, with a length.
    static std::string field(int number, const std::string& bytes) {
        std::string text(1, static_cast<char>(number << 3 | 2));
        auto size = bytes.size();
        for (; size > 127; size >>= 7) text += static_cast<char>(size | 128);
        return text + static_cast<char>(size) + bytes;
    }
    /// Of HPACK: a literal that is not indexed.
    static std::string header(const std::string& name, const std::string& value) {
        return big_endian(name.size(), 2) + name + big_endian(value.size(), 1) + value;
    }

    void send(Type type, char flags, std::size_t stream, const std::string& payload) {
        stream_.out() +=
            big_endian(payload.size(), 3) + static_cast<char>(type) + flags + big_endian(stream, 4) + payload;
    }

    void call(const std::string& method, const std::string& message) {
        if (kMessageHeadBytes + message.size() > kFrameBytesMax) throw Failure("a value exceeds a frame of HTTP/2");
        send(kHeaders, kEndHeaders, next_stream_,
             header(":method", "POST") + header(":scheme", "http") + header(":path", method) +
                 header(":authority", "etcd") + header("content-type", "application/grpc") + header("te", "trailers"));
        send(kData, writes_ ? kEndStream : 0, next_stream_, big_endian(message.size(), kMessageHeadBytes) + message);
        next_stream_ += 2;
        send_window_ -= kMessageHeadBytes + message.size();
    }

    void send_puts() {
        for (; !puts_.empty() && kMessageHeadBytes + puts_.front().size() <= send_window_; puts_.pop_front())
            call("/etcdserverpb.KV/Put", puts_.front());
    }

    void receive_data(std::string_view piece) {
        search(piece);
        received_ += piece.size();
        if (received_ < kWindowMax / 2) return;
        const auto increment = big_endian(std::exchange(received_, 0), 4);
        send(kWindowUpdate, 0, 0, increment);
        if (!writes_) send(kWindowUpdate, 0, 1, increment);
    }

    void end_frame() {
        const auto type = head_[3];
        const bool asks = (head_[4] & kAck) == 0;
        if (type == kGoAway || (type == kReset && number_in(control_) != 0)) throw Failure("etcd has ended a call");
        if (type == kSettings && asks) send(kSettings, kAck, 0, "");
        if (type == kSettings && writes_) ready_ = true;
        if (type == kPing && asks) send(kPing, kAck, 0, control_);
        if (type == kWindowUpdate && number_in(std::string_view(head_).substr(5)) == 0) {
            send_window_ += number_in(control_);
            send_puts();
        }
        head_.clear();
        control_.clear();
    }

    bool writes_;
    std::string head_;      // of the frame that is being received
    std::size_t left_ = 0;  // of its payload
    std::string control_;   // its payload, unless that is data
    std::size_t received_ = 0;
    std::size_t send_window_ = kFirstWindow;
    std::size_t next_stream_ = 1;
    std::deque<std::string> puts_;  // wait for that window
};

class Crowd {
public:
    explicit Crowd(const Options& options) : options_(options), probe_({}, {options.pid}) {
        constexpr std::size_t kOpenedAtOnce = 64;
        while (links_.size() <= options.followers) {
            const auto first = links_.size();
            while (links_.size() < std::min(first + kOpenedAtOnce, options.followers + 1)) open(links_.size());
            for (auto number = first; number < links_.size(); ++number)
                while (!links_[number]->is_ready()) serve();
        }
    }

    /// Keeps `window` writes on their way to the followers for that time, and then waits for the last ones.
    nlohmann::json measure(std::size_t window, Seconds time) {
        delays_ = {};
        const auto cpu = probe_.cpu().value();
        const auto begin = Clock::now();
        for (const auto first = written_; written_ == first || Clock::now() - begin < time; serve()) {
            while (writes_.size() < window) write();
            flush(0);
        }
        while (!writes_.empty()) serve();
        const auto events = static_cast<double>(delays_.count());
        const auto ms = [&](double quantile) { return 1000 * Seconds(delays_.quantile(quantile)).count(); };
        return {{"writes", delays_.count() / options_.followers},
                {"events_per_s", events / Seconds(Clock::now() - begin).count()},
                {"events_per_cpu_s", events / Seconds(probe_.cpu().value() - cpu).count()},
                {"p50_ms", ms(0.5)},
                {"p99_ms", ms(0.99)}};
    }

private:
    struct Write {
        Clock::time_point sent;
        std::size_t unseen;
    };

    /// Number 0 is the writer.
    void open(std::size_t number) {
        const auto server = address_of("127.0.0.1", options_.port);
        const auto prefix = number == 0 ? "" : options_.prefix;
        if (options_.protocol == "etcd") {
            links_.push_back(std::make_unique<EtcdLink>(server, number, prefix));
        } else if (options_.protocol == "zabd" || number == 0) {
            links_.push_back(std::make_unique<ZabdLink>(server, number, prefix));
        } else {
            links_.push_back(
                std::make_unique<HttpLink>(address_of("127.0.0.1", options_.http_port), number, options_.http_request));
        }
        poller_.add(links_.back()->stream().fd(), number);
        flush(number);
    }

    void write() {
        auto number = std::to_string(written_);
        auto value = std::string(kMark) + number.insert(0, kNumberBytes - number.size(), '0');
        value.resize(options_.value_bytes, 'v');
        links_[0]->write(options_.prefix + "/" + std::to_string(written_++ % options_.keys), value);
        writes_.push_back({Clock::now(), options_.followers});
    }

    void flush(std::size_t number) {
        while (!links_[number]->stream().flush()) continue;  // the servers read at once
    }

    void serve() {
        const auto ready = poller_.wait(std::chrono::seconds(60));
        if (ready.empty()) throw Failure("nothing has arrived for a minute");
        for (const auto number : ready) {
            auto& link = *links_[number];
            const auto bytes = link.stream().read_some(buffer_);
            if (!bytes) throw Failure("the server has closed a connection");
            const auto now = Clock::now();
            if (!bytes->empty()) link.receive(*bytes);
            for (const auto value : link.arrived()) {
                auto& write = writes_.at(value - (written_ - writes_.size()));
                delays_.add(now - write.sent);
                --write.unseen;
            }
            link.arrived().clear();
            flush(number);
        }
        while (!writes_.empty() && writes_.front().unseen == 0) writes_.pop_front();
    }

    Options options_;
    ServerProbe probe_;
    Poller poller_;
    std::vector<std::unique_ptr<Link>> links_;
    std::vector<char> buffer_ = std::vector<char>(kReadBytes);
    std::deque<Write> writes_;  // the last ones, which some follower has not seen
    std::size_t written_ = 0;
    Histogram delays_;
};

int run(int count, char** arguments) {
    Options options;
    CLI::App app("Prints what followers of a prefix cost, as JSON. tests/bench/follow.py runs it.");
    app.add_option("protocol", options.protocol)->required()->check(CLI::IsMember({"zabd", "http", "etcd"}));
    app.add_option("--port", options.port, "Of the binary protocol or of gRPC, on 127.0.0.1")->required();
    app.add_option("--http-port", options.http_port);
    app.add_option("--http-request", options.http_request, "The bytes that open a stream");
    app.add_option("--pid", options.pid, "Of the server")->required();
    app.add_option("--prefix", options.prefix, "In zabd, it has the children 0, 1 and so on");
    app.add_option("--keys", options.keys)->check(CLI::PositiveNumber);
    app.add_option("--followers", options.followers)->check(CLI::PositiveNumber);
    app.add_option("--value-bytes", options.value_bytes)->check(CLI::Range(kLabelBytes, std::size_t{16'000}));
    app.add_option("--window", options.window, "Writes in flight in the second part")
        ->check(CLI::Range(std::size_t{1}, kWritesMax));
    app.add_option("--seconds", options.seconds, "Of each part");
    CLI11_PARSE(app, count, arguments);
    raise_descriptor_limit(options.followers + 64);
    Crowd crowd(options);
    crowd.measure(1, Seconds(options.seconds / 4));
    nlohmann::json report{{"lone", crowd.measure(1, Seconds(options.seconds))}};
    report["pipelined"] = crowd.measure(options.window, Seconds(options.seconds));
    std::cout << report << "\n";
    return 0;
}

}  // namespace
}  // namespace zabd::bench

int main(int count, char** arguments) {
    try {
        return zabd::bench::run(count, arguments);
    } catch (const std::exception& problem) {
        std::cerr << "zabd-bench-follow: " << problem.what() << "\n";
        return 1;
    }
}
