"""The commands `aviary` and `aviary-zk`: the Python process becomes the program."""
import os
import signal
import sys

from aviary_zk import PROGRAM


def main() -> None:
    # Python ignores these signals, and the program would inherit that.
    for number in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(number, signal.SIG_DFL)
    os.execv(PROGRAM, [str(PROGRAM), *sys.argv[1:]])


if __name__ == "__main__":
    main()
