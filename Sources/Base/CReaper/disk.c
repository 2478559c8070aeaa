// Only C can fork. A thread that waits for a frozen volume would keep its process from ending.

#include "CReaper.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

int aviary_disk_hangs(const char *path, int milliseconds) {
    int ends[2];
    if (pipe(ends) != 0) return 0;
    pid_t child = fork();
    if (child == 0) {
        // The reader of the parent's output, and other users of its locks, must not wait for this process.
        for (int each = 0; each < 1024; each++) {
            if (each != ends[1]) close(each);
        }
        int file = open(path, O_WRONLY | O_CREAT | O_EXCL, 0600);
        if (file >= 0 && write(file, "", 1) == 1) fsync(file);
        unlink(path);
        _exit(write(ends[1], "", 1) != 1);
    }
    close(ends[1]);
    struct pollfd end = {.fd = ends[0], .events = POLLIN};
    int count;
    do count = poll(&end, 1, milliseconds);
    while (count < 0 && errno == EINTR);
    close(ends[0]);
    if (child > 0 && count > 0) waitpid(child, NULL, 0);
    return count == 0;
}
