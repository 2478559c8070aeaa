// The sums of the Adler-32, for the checksum of every log record and snapshot. Swift cannot express
// the instructions that add and multiply neighbouring bytes; all processors of this kind have them.

#include "CChecksum.h"

#if defined(__x86_64__)

#include <emmintrin.h>

static uint32_t total(__m128i sums)
{
	sums = _mm_add_epi32(sums, _mm_shuffle_epi32(sums, 0x4e));
	return (uint32_t)_mm_cvtsi128_si32(_mm_add_epi32(sums, _mm_shuffle_epi32(sums, 0xb1)));
}

struct adler32_sums adler32_sums(const void *bytes, size_t groups)
{
	const __m128i zero = _mm_setzero_si128();
	const __m128i first = _mm_setr_epi16(16, 15, 14, 13, 12, 11, 10, 9);
	const __m128i second = _mm_setr_epi16(8, 7, 6, 5, 4, 3, 2, 1);
	__m128i sum = zero, before = zero, weighted = zero;
	for (size_t i = 0; i < groups; i++) {
		__m128i group = _mm_loadu_si128((const __m128i *)bytes + i);
		before = _mm_add_epi32(before, sum);
		sum = _mm_add_epi32(sum, _mm_sad_epu8(group, zero));
		__m128i low = _mm_madd_epi16(_mm_unpacklo_epi8(group, zero), first);
		__m128i high = _mm_madd_epi16(_mm_unpackhi_epi8(group, zero), second);
		weighted = _mm_add_epi32(weighted, _mm_add_epi32(low, high));
	}
	return (struct adler32_sums){total(sum), total(before), total(weighted)};
}

#endif
