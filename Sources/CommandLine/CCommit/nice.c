// On Linux, Dispatch sets the nice value of its workers, and the threads of a server inherit theirs from one of them. So `nice` and
// systemd's `Nice=` would have no effect. Only root could take the value back afterwards. This definition takes the place of the C
// library's in the program, in which nothing else calls it.

#ifdef __linux__
int setpriority(int which, unsigned who, int value) { return 0; }
#endif
