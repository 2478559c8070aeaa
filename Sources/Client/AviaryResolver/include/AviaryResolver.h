#ifndef AVIARY_RESOLVER_H
#define AVIARY_RESOLVER_H

#include <stdint.h>

/// Asks the system's resolver for the SRV records of a name.
///
/// It uses the DNS servers, search domains and time limits of this machine, so it can take some seconds.
///
/// Returns the length of the answer, or -1 if there are no such records, or -2 if no DNS server has answered.
int aviary_find_services(const char *name, uint8_t *answer, int size);

#endif
