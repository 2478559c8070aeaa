// Swift's module of the C library lacks malloc.h.

#include "CAllocator.h"

#include <stdlib.h>

#ifdef __GLIBC__
#include <malloc.h>

void aviary_release_idle_memory(void) { malloc_trim(0); }

// glibc would raise both limits with each large block. Then each thread could keep 64 MiB, which no trim releases.
void aviary_limit_idle_memory(void) {
    mallopt(M_MMAP_THRESHOLD, 4 << 20);
    mallopt(M_TRIM_THRESHOLD, 8 << 20);
}
#else
void aviary_release_idle_memory(void) {}
void aviary_limit_idle_memory(void) {}
#endif
