#ifndef CALLOCATOR_H
#define CALLOCATOR_H

/// Lets the allocator give its free pages back to the system, if it does not do so by itself.
void aviary_release_idle_memory(void);

/// Limits the free memory at the end of each thread's heap.
void aviary_limit_idle_memory(void);

/// Begins to load memory into the processor's cache.
static inline void aviary_prefetch(const void *address) { __builtin_prefetch(address, 1); }

#endif
