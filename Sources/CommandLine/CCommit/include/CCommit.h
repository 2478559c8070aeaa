#ifndef CCOMMIT_H
#define CCOMMIT_H

/// Returns the commit that this program was built from, or "unknown".
const char *aviary_commit(void);

/// Returns the tag of that commit as `git describe` names it, or "" if there is none.
const char *aviary_tag(void);

#endif
