#ifndef CREAPER_H
#define CREAPER_H

/// Makes this process the parent of all its descendants whose own parent has ended.
///
/// Returns 1, or 0 if the system cannot do this.
int aviary_adopt_orphans(void);

/// Lets a child process create, sync and remove a file. Returns 1 if that takes longer than the given time.
int aviary_disk_hangs(const char *path, int milliseconds);

#endif
