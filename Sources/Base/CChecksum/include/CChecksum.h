#ifndef CCHECKSUM_H
#define CCHECKSUM_H

#include <stddef.h>
#include <stdint.h>
#include <time.h>

/// Folds bytes into 16 bytes that leave the same CRC-32.
///
/// `state` is the state of the CRC before the bytes. The state after them is that of the 16 bytes,
/// from a state of 0. `count` is a multiple of 16, and at least 64.
///
/// Returns 0, and folds nothing, if this processor has no instruction for it.
int crc32_fold(uint32_t state, const void *bytes, size_t count, uint8_t folded[16]);

/// Returns a number that grows evenly with time, at any rate.
///
/// It is the processor's counter, if that is cheap to read. To read a clock takes ten times as long.
static inline uint64_t tick_count(void) {
#if defined(__x86_64__)
	return __builtin_ia32_rdtsc();
#elif defined(__aarch64__)
	uint64_t ticks;
	__asm__ volatile("mrs %0, cntvct_el0" : "=r"(ticks));
	return ticks;
#else
	struct timespec time;
	clock_gettime(CLOCK_MONOTONIC, &time);
	return (uint64_t)time.tv_sec * 1000000000 + (uint64_t)time.tv_nsec;
#endif
}

#if defined(__x86_64__)

/// The sums of groups of 16 bytes.
struct adler32_sums {
	/// The sum of all bytes.
	uint32_t bytes;
	/// The sums of all bytes before each group, added up.
	uint32_t before;
	/// The sum of all bytes, where the first of a group counts 16 times and the last one once.
	uint32_t weighted;
};

/// Returns the sums of `groups` groups of 16 bytes: at most 347, so that nothing overflows.
struct adler32_sums adler32_sums(const void *bytes, size_t groups);

#endif

#endif
