// The mechanism GSSAPI (RFC 4752) by MIT Kerberos. Cyrus SASL has it too, but with one keytab for the whole process,
// and a server has up to three.
//
// After Kerberos has established its context, the server offers security layers in a signed message, and the client
// chooses one in another. Here both name the only one that ZooKeeper has: none.
#include "base/system/file_call.hpp"
#include "net/sasl/mechanisms.hpp"

#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

namespace zabd::sasl {
namespace {

constexpr std::string_view kNoLayer{"\1\0\0\0", 4};  // a bit for each layer, and the size of its messages

/// Owns an object of the library.
template <class Handle, auto release>
struct Gss {
    Gss() = default;
    Gss(const Gss&) = delete;
    Gss& operator=(const Gss&) = delete;
    ~Gss() {
        OM_uint32 ignored = 0;
        release(&ignored, &handle);
    }
    Handle handle{};
};

void release_context(OM_uint32* minor, gss_ctx_id_t* context) { ::gss_delete_sec_context(minor, context, nullptr); }

using Buffer = Gss<gss_buffer_desc, gss_release_buffer>;
using Name = Gss<gss_name_t, gss_release_name>;
using Credential = Gss<gss_cred_id_t, gss_release_cred>;
using SecurityContext = Gss<gss_ctx_id_t, release_context>;
using CredentialStore = std::vector<gss_key_value_element_desc>;

gss_buffer_desc buffer_of(std::string_view bytes) { return {bytes.size(), const_cast<char*>(bytes.data())}; }

std::string text_of(const Buffer& buffer) {
    return std::string(std::string_view(static_cast<const char*>(buffer.handle.value), buffer.handle.length));
}

std::string text_of(const Name& name) {
    OM_uint32 minor = 0;
    Buffer text;
    ::gss_display_name(&minor, name.handle, &text.handle, nullptr);
    return text_of(text);
}

std::unexpected<Error> gss_failure(OM_uint32 major, OM_uint32 minor) {
    OM_uint32 ignored = 0, more = 0;
    Buffer text;
    const bool detailed = minor != 0 && major != GSS_S_DEFECTIVE_TOKEN;
    ::gss_display_status(&ignored, detailed ? minor : major, detailed ? GSS_C_MECH_CODE : GSS_C_GSS_CODE, GSS_C_NO_OID,
                         &more, &text.handle);
    return refused("Kerberos: " + text_of(text));
}

Result<void> import_name(std::string_view principal, Name& name) {
    OM_uint32 minor = 0;
    auto text = buffer_of(principal);
    const auto major = ::gss_import_name(&minor, &text, GSS_KRB5_NT_PRINCIPAL_NAME, &name.handle);
    return major == GSS_S_COMPLETE ? Result<void>{} : gss_failure(major, minor);
}

/// Empty: there is none.
std::string default_realm() {
    OM_uint32 minor = 0;
    Name bare, whole;
    if (!import_name("any", bare)) return {};
    if (::gss_canonicalize_name(&minor, bare.handle, gss_mech_krb5, &whole.handle) != GSS_S_COMPLETE) return {};
    const auto text = text_of(whole);
    return text.contains('@') ? text.substr(text.find('@') + 1) : std::string();
}

/// The path of a file that is in memory for as long as the process lives. Empty: the system has no such files.
const std::string& replay_cache_in_memory() {
    static const auto kPath = [] {
        auto path = "/proc/self/fd/" + std::to_string(::memfd_create("kerberos-replays", MFD_CLOEXEC));
        return ::access(path.c_str(), W_OK) == 0 ? path : std::string();
    }();
    return kPath;
}

/// Entries of `store` without a value get the library's default.
Result<void> acquire(const std::string& principal, gss_cred_usage_t usage, CredentialStore store,
                     Credential& credential) {
    Name name;
    if (!principal.empty()) ZABD_TRY(import_name(principal, name));
    std::erase_if(store, [](const auto& entry) { return *entry.value == '\0'; });
    const gss_key_value_set_desc entries{static_cast<OM_uint32>(store.size()), store.data()};
    OM_uint32 minor = 0;
    const auto major =
        ::gss_acquire_cred_from(&minor, name.handle, GSS_C_INDEFINITE, gss_mech_set_krb5, usage,
                                store.empty() ? nullptr : &entries, &credential.handle, nullptr, nullptr);
    return major == GSS_S_COMPLETE ? Result<void>{} : gss_failure(major, minor);
}

Result<Step> name_no_layer(const SecurityContext& context, bool done) {
    OM_uint32 minor = 0;
    auto message = buffer_of(kNoLayer);
    Buffer token;
    const auto major = ::gss_wrap(&minor, context.handle, 0, GSS_C_QOP_DEFAULT, &message, nullptr, &token.handle);
    if (major != GSS_S_COMPLETE) return gss_failure(major, minor);
    return Step{.token = text_of(token), .done = done};
}

/// A client may append an authorization ID. It is ignored, so every client acts as its own principal.
Result<void> expect_no_layer(const SecurityContext& context, std::string_view token) {
    OM_uint32 minor = 0;
    auto in = buffer_of(token);
    Buffer message;
    const auto major = ::gss_unwrap(&minor, context.handle, &in, &message.handle, nullptr, nullptr);
    if (GSS_ERROR(major) != 0) return gss_failure(major, minor);
    const auto layers = text_of(message);
    if (layers.size() >= kNoLayer.size() && (layers[0] & kNoLayer[0]) != 0) return {};
    return refused("the peer requires SASL encryption, which is not supported: use TLS");
}

class KerberosServer final : public Exchange {
public:
    explicit KerberosServer(const ServerOptions& options) : options_(options) {}

    Result<Step> step(std::string_view token) override {
        if (context_.handle == GSS_C_NO_CONTEXT) {
            auto proof = accept_ticket(token);
            if (!proof || !proof->token.empty()) return proof;  // the client has requested mutual authentication
        }
        if (!std::exchange(offered_, true)) return name_no_layer(context_, false);
        ZABD_TRY(expect_no_layer(context_, token));
        OM_uint32 minor = 0;
        Name client, server;
        const auto major = ::gss_inquire_context(&minor, context_.handle, &client.handle, &server.handle, nullptr,
                                                 nullptr, nullptr, nullptr, nullptr);
        if (major != GSS_S_COMPLETE) return gss_failure(major, minor);
        return Step{.done = true,
                    .user = text_of(client),
                    .server_principal = text_of(server),
                    .default_realm = default_realm_};
    }

private:
    /// Two replay caches detect a replayed ticket: a file, which survives restarts, and one in memory, which works on a
    /// full disk. The library uses one cache at a time, so the ticket is accepted twice.
    Result<Step> accept_ticket(std::string_view token) {
        default_realm_ = default_realm();
        const auto& file = options_.replay_cache;
        if (file.empty() || replay_cache_in_memory().empty()) return accept_with(file, token, context_).step;
        SecurityContext unused;
        auto first = accept_with(file, token, unused);
        if (!first.step && !first.disk_failed) return std::move(first.step);
        return accept_with(replay_cache_in_memory(), token, context_).step;
    }

    struct Accepted {
        Result<Step> step;
        bool disk_failed = false;
    };
    Accepted accept_with(const std::string& replay_cache, std::string_view token, SecurityContext& context) const {
        const auto& own = *options_.kerberos;
        const auto replays = replay_cache.empty() ? "" : "file2:" + replay_cache;
        Credential keys;
        const std::filesystem::path keytab = own.keytab;
        const FileCall call(keytab);
        if (auto found = acquire(own.principal, GSS_C_ACCEPT,
                                 {{"keytab", own.keytab.c_str()}, {"rcache", replays.c_str()}}, keys);
            !found)
            return {std::unexpected(found.error())};
        OM_uint32 minor = 0;
        auto in = buffer_of(token);
        Buffer out;
        const auto major = ::gss_accept_sec_context(&minor, &context.handle, keys.handle, &in, nullptr, nullptr,
                                                    nullptr, &out.handle, nullptr, nullptr, nullptr);
        if (major == GSS_S_COMPLETE) return {Step{.token = text_of(out)}};
        return {gss_failure(major, minor), minor == ENOSPC || minor == EDQUOT || minor == EROFS || minor == EIO};
    }

    const ServerOptions& options_;
    SecurityContext context_;
    std::string default_realm_;
    bool offered_ = false;
};

class KerberosClient final : public Exchange {
public:
    KerberosClient(Kerberos own, std::string server_principal)
        : own_(std::move(own)), server_principal_(std::move(server_principal)) {}

    Result<Step> step(std::string_view token) override {
        if (established_) {
            ZABD_TRY(expect_no_layer(context_, token));
            return name_no_layer(context_, true);
        }
        if (server_.handle == GSS_C_NO_NAME) ZABD_TRY(begin());
        OM_uint32 minor = 0;
        auto in = buffer_of(token);
        Buffer out;
        const auto major = ::gss_init_sec_context(&minor, tickets_.handle, &context_.handle, server_.handle,
                                                  gss_mech_krb5, GSS_C_MUTUAL_FLAG | GSS_C_INTEG_FLAG, 0, nullptr, &in,
                                                  nullptr, &out.handle, nullptr, nullptr);
        if (GSS_ERROR(major) != 0) return gss_failure(major, minor);
        established_ = major == GSS_S_COMPLETE;
        return Step{.token = text_of(out)};
    }

private:
    /// With a keytab, the library obtains tickets, caches them in memory and renews them automatically.
    Result<void> begin() {
        ZABD_TRY(import_name(server_principal_, server_));
        const auto cache =
            own_.keytab.empty() ? own_.ticket_cache : "MEMORY:zabd " + own_.keytab + ' ' + own_.principal;
        return acquire(own_.principal, GSS_C_INITIATE,
                       {{"client_keytab", own_.keytab.c_str()}, {"ccache", cache.c_str()}}, tickets_);
    }

    const Kerberos own_;
    const std::string server_principal_;
    Name server_;
    Credential tickets_;
    SecurityContext context_;
    bool established_ = false;
};

}  // namespace

std::unique_ptr<Exchange> kerberos_client(const Kerberos& own, std::string server_principal) {
    return std::make_unique<KerberosClient>(own, std::move(server_principal));
}

std::unique_ptr<Exchange> kerberos_server(const ServerOptions& options) {
    return std::make_unique<KerberosServer>(options);
}

Result<void> check_keytab(const Kerberos& own) {
    const std::filesystem::path keytab = own.keytab;
    const FileCall call(keytab);
    Credential keys;
    return acquire(own.principal, GSS_C_ACCEPT, {{"keytab", own.keytab.c_str()}}, keys);
}

}  // namespace zabd::sasl
