// Swift's module of the C library lacks malloc.h.

#include "CAllocator.h"

#include <stdlib.h>

#ifdef __GLIBC__
#include <malloc.h>

void aviary_release_idle_memory(void) { malloc_trim(0); }
#else
void aviary_release_idle_memory(void) {}
#endif
