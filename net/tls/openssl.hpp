// RAII wrappers for OpenSSL objects, and OpenSSL errors as text. Internal to net/tls.
#pragma once

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <memory>
#include <string>
#include <string_view>

namespace zabd::tls {

template <auto free>
struct Freed {
    void operator()(auto* object) const { free(object); }
};

template <class Object, auto free>
using Owned = std::unique_ptr<Object, Freed<free>>;

using Bio = Owned<BIO, BIO_free_all>;
using Key = Owned<EVP_PKEY, EVP_PKEY_free>;
using Certificate = Owned<X509, X509_free>;
using RevocationList = Owned<X509_CRL, X509_CRL_free>;
inline void free_chain(STACK_OF(X509) * chain) { sk_X509_pop_free(chain, ::X509_free); }
using Chain = Owned<STACK_OF(X509), free_chain>;

/// Returns a new reference to the same object.
[[nodiscard]] inline Key shared(const Key& key) {
    ::EVP_PKEY_up_ref(key.get());
    return Key(key.get());
}
[[nodiscard]] inline Certificate shared(X509* one) {
    ::X509_up_ref(one);
    return Certificate(one);
}
[[nodiscard]] inline Certificate shared(const Certificate& one) { return shared(one.get()); }
[[nodiscard]] inline RevocationList shared(const RevocationList& list) {
    ::X509_CRL_up_ref(list.get());
    return RevocationList(list.get());
}

/// Decodes DER with a d2i_* function. Returns null if the bytes are malformed.
template <class Object, auto free>
[[nodiscard]] Owned<Object, free> from_der(auto decode, std::string_view bytes) {
    const auto* at = reinterpret_cast<const unsigned char*>(bytes.data());
    return Owned<Object, free>(bytes.empty() ? nullptr : decode(nullptr, &at, static_cast<long>(bytes.size())));
}

[[nodiscard]] inline std::string_view bytes_of(const ASN1_STRING* string) {
    return {reinterpret_cast<const char*>(::ASN1_STRING_get0_data(string)),
            static_cast<std::size_t>(::ASN1_STRING_length(string))};
}

/// The connection whose peer is being verified.
[[nodiscard]] inline SSL* connection_of(const X509_STORE_CTX* check) {
    return static_cast<SSL*>(::X509_STORE_CTX_get_ex_data(check, ::SSL_get_ex_data_X509_STORE_CTX_idx()));
}

/// Reads the bytes, which must outlive it.
[[nodiscard]] inline Bio memory_bio(std::string_view bytes) {
    return Bio(::BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())));
}
/// What was written to a BIO in memory.
[[nodiscard]] std::string content_of(BIO* bio);
/// Reads and writes a socket, which stays the caller's. Unlike OpenSSL's own it never raises SIGPIPE, which would end a
/// program that uses our client.
[[nodiscard]] Bio socket_bio(int socket);
/// Whether a socket_bio() was read since the last call, and the last read left the socket empty.
bool test_and_clear_drained(BIO* socket);
/// While `more` is set, the kernel holds a socket_bio()'s writes back to share a packet with the next one (MSG_MORE).
void expect_more_writes(BIO* socket, bool more);

/// Why the last call failed, for a message. Clears the thread's list of errors.
[[nodiscard]] std::string openssl_error();

}  // namespace zabd::tls
