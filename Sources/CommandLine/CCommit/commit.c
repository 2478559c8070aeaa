// Only C takes a text from the command line of the compiler. Package.swift passes commit and tag on.

#include "CCommit.h"

#ifndef AVIARY_COMMIT
#define AVIARY_COMMIT "unknown"
#endif

#ifndef AVIARY_TAG
#define AVIARY_TAG ""
#endif

const char *aviary_commit(void) { return AVIARY_COMMIT; }
const char *aviary_tag(void) { return AVIARY_TAG; }
