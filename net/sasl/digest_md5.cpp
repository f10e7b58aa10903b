// DIGEST-MD5 (RFC 2831) by Cyrus SASL, with the names that ZooKeeper uses.
#include "base/system/bundled_modules.hpp"
#include "base/text.hpp"
#include "net/sasl/mechanisms.hpp"

#include <sasl/sasl.h>
#include <sasl/saslplug.h>

#include <algorithm>
#include <array>
#include <mutex>
#include <utility>

namespace zabd::sasl {
namespace {

constexpr const char* kMechanism = "DIGEST-MD5";
constexpr sasl_security_properties_t kNoEncryption{};

const char* service_of(Port port) { return port == Port::kClients ? "zookeeper" : "zookeeper-quorum"; }
const char* server_name_of(Port port) { return port == Port::kClients ? "zk-sasl-md5" : "zk-quorum-sasl-md5"; }

/// The library has global state, and its own locks can only be set for the whole program, which may not be ours.
std::mutex cyrus_mutex;

/// Cyrus SASL's password callback has no per-connection argument, so it uses this global. Guarded by cyrus_mutex.
struct Lookup {
    const ServerOptions* options = nullptr;
    std::string user{};  // the user that the library has looked up
}* current_lookup = nullptr;

int look_up_password(void*, sasl_server_params_t* parameters, unsigned flags, const char* user, unsigned size) {
    if ((flags & SASL_AUXPROP_AUTHZID) != 0) return SASL_OK;
    current_lookup->user.assign(user, size);
    const auto& passwords = current_lookup->options->passwords;
    const auto found = passwords.find(current_lookup->user);
    if (found == passwords.end()) return SASL_NOUSER;
    return parameters->utils->prop_set(parameters->propctx, SASL_AUX_PASSWORD, found->second.c_str(), 0);
}

int describe_plugin(const sasl_utils_t*, int, int* version, sasl_auxprop_plug_t** described, const char*) {
    static char name[] = "zabd";
    static sasl_auxprop_plug_t plugin{};
    plugin.auxprop_lookup = look_up_password;
    plugin.name = name;
    *version = SASL_AUXPROP_PLUG_VERSION;
    *described = &plugin;
    return SASL_OK;
}

/// Selects our password plugin, so that the system's user database is never used.
int get_option(void*, const char*, const char* option, const char** value, unsigned* size) {
    constexpr std::string_view kOurs = "zabd";
    if (std::string_view(option) != "auxprop_plugin") return SASL_FAIL;
    *value = kOurs.data();
    if (size != nullptr) *size = kOurs.size();
    return SASL_OK;
}

int log_nothing(void*, int, const char*) { return SASL_OK; }  // else it writes to syslog

template <class Function>
sasl_callback_t callback(unsigned long id, Function* function) {
    return {id, reinterpret_cast<int (*)()>(reinterpret_cast<void (*)()>(function)), nullptr};
}

void use_bundled_plugins() {
    if (auto directory = bundled_modules(::sasl_set_path, "sasl2"))
        ::sasl_set_path(SASL_PATH_TYPE_PLUGIN, directory->data());
}

/// The response with each directive spelled `name=`. Cyrus SASL ignores case, and accepts blanks and any one separator
/// before the `=`.
std::string with_plain_names(std::string_view response) {
    std::string text;
    for (const char c : lowered(response)) {
        if (c <= ' ' || c >= 0x7f) continue;
        if (c == '=' && !text.empty() && (text.back() < 'a' || text.back() > 'z')) text.pop_back();
        text += c;
    }
    return text;
}

/// If a directive is repeated, Cyrus SASL leaks its first value. An unauthenticated client could exploit that.
bool repeats_directive(std::string_view response) {
    constexpr std::string_view kCopied[] = {
        "username=", "authzid=", "nonce=", "realm=", "qop=", "digest-uri=", "response=", "cipher=", "charset="};
    auto text = with_plain_names(response);
    if (const auto own = text.find("cnonce="); own != text.npos) text[own + 1] = '-';  // it is no second nonce
    if (text.contains("cnonce=")) return true;
    return std::ranges::any_of(kCopied, [&](auto name) { return text.find(name) != text.rfind(name); });
}

class DigestExchange : public Exchange {
public:
    DigestExchange() = default;
    DigestExchange(const DigestExchange&) = delete;
    DigestExchange& operator=(const DigestExchange&) = delete;
    ~DigestExchange() override {
        const std::lock_guard lock(cyrus_mutex);
        ::sasl_dispose(&connection_);
    }

protected:
    Result<Step> step_of(int code) const {
        if (code == SASL_OK || code == SASL_CONTINUE)
            return Step{.token = out_ != nullptr ? std::string(out_, out_size_) : "", .done = code == SASL_OK};
        if (code == SASL_NOMECH) return refused("Cyrus SASL has no DIGEST-MD5: install the package libsasl2-modules");
        return refused(std::string("DIGEST-MD5: ") + ::sasl_errstring(code, nullptr, nullptr));
    }

    sasl_conn_t* connection_ = nullptr;
    const char* out_ = nullptr;  // the library's token
    unsigned out_size_ = 0;
};

class DigestServer final : public DigestExchange {
public:
    explicit DigestServer(const ServerOptions& options) : lookup_{&options} {}

    Result<Step> step(std::string_view token) override {
        const std::lock_guard lock(cyrus_mutex);
        current_lookup = &lookup_;
        if (connection_ == nullptr) return step_of(begin());
        if (repeats_directive(token)) return refused("DIGEST-MD5: the response repeats a directive");
        const std::string text(token);  // with a NUL at its end
        const int code =
            ::sasl_server_step(connection_, text.c_str(), static_cast<unsigned>(text.size()), &out_, &out_size_);
        if (code == SASL_NOUSER) return refused("there is no user " + printable(lookup_.user));
        if (code == SASL_BADAUTH && !lookup_.user.empty())
            return refused("wrong password for the user " + printable(lookup_.user));
        auto next = step_of(code);
        if (next && !next->done) return refused("DIGEST-MD5: the client did not answer the challenge");
        if (next) next->user = lookup_.user;
        return next;
    }

private:
    static int start_library() {
        static const std::array kCallbacks{callback(SASL_CB_GETOPT, get_option), callback(SASL_CB_LOG, log_nothing),
                                           sasl_callback_t{}};
        use_bundled_plugins();
        const int code = ::sasl_server_init(kCallbacks.data(), "zabd");
        return code == SASL_OK ? ::sasl_auxprop_add_plugin("zabd", describe_plugin) : code;
    }

    int begin() {
        static const int kStarted = start_library();
        if (kStarted != SASL_OK) return kStarted;
        const auto port = lookup_.options->port;
        const int code = ::sasl_server_new(service_of(port), server_name_of(port), nullptr, nullptr, nullptr, nullptr,
                                           SASL_SUCCESS_DATA, &connection_);
        if (code != SASL_OK) return code;
        ::sasl_setprop(connection_, SASL_SEC_PROPS, &kNoEncryption);
        return ::sasl_server_start(connection_, kMechanism, nullptr, 0, &out_, &out_size_);
    }

    Lookup lookup_;
};

class DigestClient final : public DigestExchange {
public:
    explicit DigestClient(ClientOptions options) : options_(std::move(options)) {}

    Result<Step> step(std::string_view token) override {
        const std::lock_guard lock(cyrus_mutex);
        if (connection_ == nullptr) return step_of(begin());
        const std::string text(token);
        for (sasl_interact_t* questions = nullptr;; answer(questions)) {
            const int code = ::sasl_client_step(connection_, text.c_str(), static_cast<unsigned>(text.size()),
                                                &questions, &out_, &out_size_);
            if (code != SASL_INTERACT) return step_of(code);
        }
    }

private:
    static int start_library() {
        use_bundled_plugins();
        return ::sasl_client_init(nullptr);
    }

    int begin() {
        // For a callback without a function, the library returns SASL_INTERACT.
        static const std::array kCallbacks{
            callback(SASL_CB_LOG, log_nothing), sasl_callback_t{SASL_CB_AUTHNAME, {}, {}},
            sasl_callback_t{SASL_CB_USER, {}, {}}, sasl_callback_t{SASL_CB_PASS, {}, {}}, sasl_callback_t{}};
        static const int kStarted = start_library();
        if (kStarted != SASL_OK) return kStarted;
        const int code = ::sasl_client_new(service_of(options_.port), server_name_of(options_.port), nullptr, nullptr,
                                           kCallbacks.data(), SASL_SUCCESS_DATA, &connection_);
        if (code != SASL_OK) return code;
        ::sasl_setprop(connection_, SASL_SEC_PROPS, &kNoEncryption);
        return ::sasl_client_start(connection_, kMechanism, nullptr, nullptr, nullptr, nullptr);
    }

    void answer(sasl_interact_t* question) const {
        for (; question->id != SASL_CB_LIST_END; ++question) {
            const auto& text = question->id == SASL_CB_PASS ? options_.password : options_.user;
            question->result = text.c_str();
            question->len = static_cast<unsigned>(text.size());
        }
    }

    const ClientOptions options_;
};

}  // namespace

std::unique_ptr<Exchange> digest_client(const ClientOptions& options) {
    return std::make_unique<DigestClient>(options);
}
std::unique_ptr<Exchange> digest_server(const ServerOptions& options) {
    return std::make_unique<DigestServer>(options);
}

}  // namespace zabd::sasl
