// Calls MIT's GSSAPI library, which is loaded at run time. The declarations follow RFC 2744, so a build needs no headers of Kerberos.

#include "AviaryGSSAPI.h"

#include <dlfcn.h>
#include <netdb.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

typedef uint32_t status;
typedef aviary_gss_handle handle;
typedef struct { size_t count; const void *bytes; } buffer;
typedef struct { uint32_t count; const void *bytes; } oid;
typedef struct { size_t count; const oid *oids; } oid_set;
typedef struct { const char *key, *value; } setting;
typedef struct { uint32_t count; const setting *settings; } store;

enum { COMPLETE = 0, CONTINUE_NEEDED = 1, NO_CREDENTIAL = 7 << 16, FAILURE = 13 << 16 };
enum { INITIATE = 1, ACCEPT = 2 };
enum { MUTUAL = 2, SEQUENCE = 8, INTEGRITY = 32 };
enum { MAJOR_CODE = 1, MINOR_CODE = 2 };

// 1.2.840.113554.1.2.2, and its kind of names, for which the library asks no DNS server.
static const oid kerberos = {9, "\x2a\x86\x48\x86\xf7\x12\x01\x02\x02"};
static const oid principal_name = {10, "\x2a\x86\x48\x86\xf7\x12\x01\x02\x02\x01"};

#define FUNCTIONS(F) \
    F(status, gss_import_name, status *, buffer *, const oid *, handle *) \
    F(status, gss_display_name, status *, handle, buffer *, oid **) \
    F(status, gss_display_status, status *, status, int, const oid *, uint32_t *, buffer *) \
    F(status, gss_acquire_cred_from, status *, handle, uint32_t, oid_set *, int, store *, handle *, oid_set **, uint32_t *) \
    F(status, gss_init_sec_context, status *, handle, handle *, handle, const oid *, uint32_t, uint32_t, void *, buffer *, oid **, \
      buffer *, uint32_t *, uint32_t *) \
    F(status, gss_accept_sec_context, status *, handle *, handle, buffer *, void *, handle *, oid **, buffer *, uint32_t *, \
      uint32_t *, handle *) \
    F(status, gss_inquire_context, status *, handle, handle *, handle *, uint32_t *, oid **, uint32_t *, int *, int *) \
    F(status, gss_wrap, status *, handle, int, uint32_t, buffer *, int *, buffer *) \
    F(status, gss_unwrap, status *, handle, buffer *, buffer *, int *, uint32_t *) \
    F(status, gss_delete_sec_context, status *, handle *, buffer *) \
    F(status, gss_release_buffer, status *, buffer *) \
    F(status, gss_release_cred, status *, handle *) \
    F(status, gss_release_name, status *, handle *) \
    F(int32_t, krb5_init_context, handle *) \
    F(void, krb5_free_context, handle) \
    F(int32_t, krb5_cc_resolve, handle, const char *, handle *) \
    F(int32_t, krb5_cc_destroy, handle, handle) \
    F(int32_t, krb5_get_default_realm, handle, char **) \
    F(void, krb5_free_default_realm, handle, char *) \
    F(int32_t, krb5_get_host_realm, handle, const char *, char ***) \
    F(int32_t, krb5_free_host_realm, handle, char **) \
    F(const char *, error_message, long)

#define DECLARE(result, name, ...) static result (*name)(__VA_ARGS__);
FUNCTIONS(DECLARE)

static aviary_gss_result copy(const void *bytes, size_t count) {
    if (count == 0) return (aviary_gss_result){0};
    uint8_t *own = malloc(count);
    if (!own) return (aviary_gss_result){.failed = true};
    return (aviary_gss_result){.bytes = memcpy(own, bytes, count), .count = count};
}

static aviary_gss_result text(const char *words) { return copy(words, words ? strlen(words) : 0); }

static aviary_gss_result failure(const char *words) {
    aviary_gss_result result = text(words);
    result.failed = true;
    return result;
}

/// Makes the result of a call, and releases its output. The library keeps the details of an error for each thread.
static aviary_gss_result finish(status major, status minor, buffer output) {
    status ignored;
    bool failed = major != COMPLETE && major != CONTINUE_NEEDED;
    if (failed) {
        gss_release_buffer(&ignored, &output);
        // Codes of Kerberos are negative. Other minor codes can stand for "no error".
        bool is_detailed = (int32_t)minor < 0 || ((major == FAILURE || major == NO_CREDENTIAL) && minor != 0);
        uint32_t more = 0;
        gss_display_status(&ignored, is_detailed ? minor : major, is_detailed ? MINOR_CODE : MAJOR_CODE, &kerberos, &more, &output);
        const char *no_error = error_message(0);
        if (output.count == strlen(no_error) && !memcmp(output.bytes, no_error, output.count)) {
            gss_release_buffer(&ignored, &output);
            return failure("the library names no cause; the token may be malformed");
        }
    }
    aviary_gss_result result = copy(output.bytes, output.count);
    gss_release_buffer(&ignored, &output);
    result.failed |= failed;
    result.continues = major == CONTINUE_NEEDED;
    result.code = failed ? (int32_t)minor : 0;
    return result;
}

void aviary_gss_free(aviary_gss_result result) { free(result.bytes); }

static atomic_int callers;
static atomic_bool is_ending;

bool aviary_gss_enter(void) {
    callers++;
    if (!is_ending) return true;
    callers--;
    return false;
}

void aviary_gss_leave(void) { callers--; }

/// The library destroys its locks at exit, and aborts if a thread then uses one. A call that outlasts this wait sleeps at a silent KDC.
static void wait_for_callers(void) {
    is_ending = true;
    for (int waited = 0; callers > 0 && waited < 500; waited++) nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
}

aviary_gss_result aviary_gss_load(void) {
    void *library = dlopen("libgssapi_krb5.so.2", RTLD_NOW | RTLD_LOCAL);
    if (!library) return failure(dlerror());
#define FIND(result, name, ...) \
    if (!(name = (result (*)(__VA_ARGS__))dlsym(library, #name))) return failure("libgssapi_krb5.so.2 lacks " #name);
    FUNCTIONS(FIND)
    atexit(wait_for_callers);
    return text(NULL);
}

static status import_name(status *minor, const char *principal, handle *name) {
    return gss_import_name(minor, &(buffer){strlen(principal), principal}, &principal_name, name);
}

aviary_gss_result aviary_gss_acquire(bool accepts, const char *principal, const char *keytab, const char *cache, handle *credential) {
    setting settings[2];
    store from = {0, settings};
    if (*keytab) settings[from.count++] = (setting){accepts ? "keytab" : "client_keytab", keytab};
    if (*cache) settings[from.count++] = (setting){accepts ? "rcache" : "ccache", cache};
    handle name = 0;
    status minor = 0, major = *principal ? import_name(&minor, principal, &name) : COMPLETE;
    if (major == COMPLETE) {
        major = gss_acquire_cred_from(&minor, name, UINT32_MAX, &(oid_set){1, &kerberos}, accepts ? ACCEPT : INITIATE,
                                      from.count ? &from : NULL, credential, NULL, NULL);
    }
    aviary_gss_result result = finish(major, minor, (buffer){0});
    if (name) gss_release_name(&minor, &name);
    return result;
}

void aviary_gss_release(handle credential) {
    status minor;
    if (credential) gss_release_cred(&minor, &credential);
}

void aviary_gss_destroy_cache(const char *name) {
    handle library, cache;
    if (krb5_init_context(&library)) return;
    if (!krb5_cc_resolve(library, name, &cache)) krb5_cc_destroy(library, cache);
    krb5_free_context(library);
}

aviary_gss_result aviary_gss_initiate(handle credential, handle *context, const char *service, const uint8_t *token, size_t count) {
    handle name = 0;
    buffer output = {0};
    uint32_t seconds = 0;
    status minor = 0, major = import_name(&minor, service, &name);
    if (major == COMPLETE) {
        major = gss_init_sec_context(&minor, credential, context, name, &kerberos, MUTUAL | SEQUENCE | INTEGRITY, 0, NULL,
                                     &(buffer){count, token}, NULL, &output, NULL, &seconds);
    }
    aviary_gss_result result = finish(major, minor, output);
    result.seconds = seconds;
    if (name) gss_release_name(&minor, &name);
    return result;
}

aviary_gss_result aviary_gss_accept(handle credential, handle *context, const uint8_t *token, size_t count) {
    buffer output = {0};
    status minor = 0;
    status major = gss_accept_sec_context(&minor, context, credential, &(buffer){count, token}, NULL, NULL, NULL, &output, NULL, NULL, NULL);
    return finish(major, minor, output);
}

aviary_gss_result aviary_gss_initiator(handle context) {
    handle name = 0;
    buffer output = {0};
    status minor = 0, major = gss_inquire_context(&minor, context, &name, NULL, NULL, NULL, NULL, NULL, NULL);
    if (major == COMPLETE) major = gss_display_name(&minor, name, &output, NULL);
    aviary_gss_result result = finish(major, minor, output);
    if (name) gss_release_name(&minor, &name);
    return result;
}

aviary_gss_result aviary_gss_wrap(handle context, const uint8_t *message, size_t count) {
    buffer output = {0};
    status minor = 0, major = gss_wrap(&minor, context, 0, 0, &(buffer){count, message}, NULL, &output);
    return finish(major, minor, output);
}

aviary_gss_result aviary_gss_unwrap(handle context, const uint8_t *token, size_t count) {
    buffer output = {0};
    status minor = 0, major = gss_unwrap(&minor, context, &(buffer){count, token}, &output, NULL, NULL);
    return finish(major, minor, output);
}

void aviary_gss_delete(handle context) {
    status minor;
    if (context) gss_delete_sec_context(&minor, &context, NULL);
}

aviary_gss_result aviary_gss_realm(const char *host) {
    handle library;
    int32_t code = krb5_init_context(&library);
    if (code) return failure(error_message(code));
    aviary_gss_result result = {0};
    char *realm, **realms;
    if (*host && !krb5_get_host_realm(library, host, &realms)) {
        result = text(realms[0]);
        krb5_free_host_realm(library, realms);
    }
    if (result.count == 0 && !krb5_get_default_realm(library, &realm)) {
        result = text(realm);
        krb5_free_default_realm(library, realm);
    }
    krb5_free_context(library);
    return result;
}

aviary_gss_result aviary_gss_canonical_host(const char *host) {
    struct addrinfo *all;
    if (getaddrinfo(host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &all)) return text(host);
    // Java prefers IPv4, and the two families can have different names.
    struct addrinfo *chosen = all;
    while (chosen && chosen->ai_family != AF_INET) chosen = chosen->ai_next;
    if (!chosen) chosen = all;
    char name[1025];
    int code = getnameinfo(chosen->ai_addr, chosen->ai_addrlen, name, sizeof name, NULL, 0, NI_NAMEREQD);
    freeaddrinfo(all);
    return text(code ? host : name);
}
