#ifndef AVIARY_GSSAPI_H
#define AVIARY_GSSAPI_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/// The result of a call. `aviary_gss_free` releases it.
typedef struct {
    bool failed;
    /// Whether the other side must send a further token.
    bool continues;
    /// The error code of Kerberos; 0 if there is none.
    int32_t code;
    /// How long the ticket is valid, after `aviary_gss_initiate`.
    uint32_t seconds;
    /// The output, or the text of the error.
    uint8_t *bytes;
    size_t count;
} aviary_gss_result;

/// A credential or a security context of the library; 0 is none.
typedef uintptr_t aviary_gss_handle;

void aviary_gss_free(aviary_gss_result result);

/// Loads MIT's library. Call it once. The functions for credentials, contexts and realms need its success.
aviary_gss_result aviary_gss_load(void);

/// Announces calls on a background thread. Returns false if the process is ending, and the library with it.
bool aviary_gss_enter(void);
void aviary_gss_leave(void);

/// Acquires a credential. An empty text stands for the library's default.
///
/// `cache` is the replay cache if it `accepts`, and the ticket cache otherwise. Only the second kind asks the KDC.
aviary_gss_result aviary_gss_acquire(bool accepts, const char *principal, const char *keytab, const char *cache,
                                     aviary_gss_handle *credential);
void aviary_gss_release(aviary_gss_handle credential);
void aviary_gss_destroy_cache(const char *name);

/// Makes the next token for `service`, and asks the service to prove itself. It asks the KDC if the cache lacks the ticket.
aviary_gss_result aviary_gss_initiate(aviary_gss_handle credential, aviary_gss_handle *context, const char *service,
                                      const uint8_t *token, size_t count);
aviary_gss_result aviary_gss_accept(aviary_gss_handle credential, aviary_gss_handle *context, const uint8_t *token, size_t count);
/// Returns the principal that has initiated a complete context.
aviary_gss_result aviary_gss_initiator(aviary_gss_handle context);
/// Signs a message, without encryption.
aviary_gss_result aviary_gss_wrap(aviary_gss_handle context, const uint8_t *message, size_t count);
aviary_gss_result aviary_gss_unwrap(aviary_gss_handle context, const uint8_t *token, size_t count);
void aviary_gss_delete(aviary_gss_handle context);

/// Returns the realm of a host by krb5.conf, or the default realm for an empty text. The output is empty if there is none.
aviary_gss_result aviary_gss_realm(const char *host);
/// Returns the name that DNS has for the address of a host, or else `host`.
aviary_gss_result aviary_gss_canonical_host(const char *host);

#endif
