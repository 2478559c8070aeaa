// Questions to DNS that Swift cannot ask: its modules of the C library have no resolver.

#include "AviaryResolver.h"

#include <netinet/in.h>

#include <arpa/nameser.h>
#include <netdb.h>
#include <resolv.h>

int aviary_find_services(const char *name, uint8_t *answer, int size) {
    int length = res_search(name, ns_c_in, ns_t_srv, answer, size);
    if (length < 0) return h_errno == HOST_NOT_FOUND || h_errno == NO_DATA ? -1 : -2;
    return length < size ? length : size;
}
