// Swift has no access to the instruction that multiplies polynomials, which makes the CRC-32 of long
// data several times faster.
//
// The bytes are a polynomial, and the CRC is its remainder. So 128 bits may be replaced by any others
// with the same remainder, 128 bits further on: by the sum of their two halves, each multiplied by the
// remainder of a power of x. Four sums at a distance of 512 bits keep the processor busy. Method:
// Gopal et al., "Fast CRC Computation for Generic Polynomials Using PCLMULQDQ Instruction", Intel 2009.

#include "CChecksum.h"

#if defined(__x86_64__)

#include <immintrin.h>

#define WITH_MULTIPLICATION __attribute__((target("pclmul,sse2")))

/// Moves `sum` on by the distance of `powers`, and adds what is there.
WITH_MULTIPLICATION
static inline __m128i moved(__m128i sum, __m128i powers, __m128i there)
{
	__m128i low = _mm_clmulepi64_si128(sum, powers, 0x00);
	__m128i high = _mm_clmulepi64_si128(sum, powers, 0x11);
	return _mm_xor_si128(_mm_xor_si128(low, high), there);
}

WITH_MULTIPLICATION
static void fold(uint32_t state, const __m128i *next, size_t count, __m128i *folded)
{
	// The remainders of x^(d+32) and x^(d-32) for a distance of d bits, with their bits reversed.
	const __m128i by512 = _mm_set_epi64x(0x1c6e41596, 0x154442bd4);
	const __m128i by128 = _mm_set_epi64x(0x0ccaa009e, 0x1751997d0);
	__m128i sums[4];
	for (int i = 0; i < 4; i++) sums[i] = _mm_loadu_si128(next++);
	sums[0] = _mm_xor_si128(sums[0], _mm_cvtsi32_si128((int)state));
	for (count -= 64; count >= 64; count -= 64)
		for (int i = 0; i < 4; i++) sums[i] = moved(sums[i], by512, _mm_loadu_si128(next++));
	__m128i sum = sums[0];
	for (int i = 1; i < 4; i++) sum = moved(sum, by128, sums[i]);
	for (; count >= 16; count -= 16) sum = moved(sum, by128, _mm_loadu_si128(next++));
	_mm_storeu_si128(folded, sum);
}

int crc32_fold(uint32_t state, const void *bytes, size_t count, uint8_t folded[16])
{
	if (!__builtin_cpu_supports("pclmul")) return 0;
	fold(state, bytes, count, (__m128i *)folded);
	return 1;
}

#else

int crc32_fold(uint32_t state, const void *bytes, size_t count, uint8_t folded[16])
{
	(void)state, (void)bytes, (void)count, (void)folded;
	return 0;
}

#endif
