// Only C can call prctl, because the number of its arguments varies.

#include "CReaper.h"

#ifdef __linux__
#include <sys/prctl.h>

int aviary_adopt_orphans(void) { return prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) == 0; }
#else
int aviary_adopt_orphans(void) { return 0; }
#endif
