/* floor - the least that a server can do for the load of zkload: one thread, no tree, no checks.
 * It shows what the machine, its disk and its network cost by themselves.
 *
 *   floor PORT SIZE                  answers get and set from memory; data has SIZE bytes, or as many as the last set
 *   floor PORT SIZE FILE             a change is first written to FILE and synced
 *   floor PORT SIZE FILE PORT PORT   a leader: a change is on two of three disks before the answer
 *   floor --follow PORT FILE         one of its two followers
 *
 * FLOOR_HOST is an address to use in place of 127.0.0.1. The followers of a leader have the next two then.
 * A change is a set, and the begin or end of a session. All changes that have arrived share one sync.
 *
 * Build: cc -O2 -o floor floor.c */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <endian.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

enum { CREATE = 1, DELETE = 2, GET = 4, SET = 5, PING = 11, CLOSE = -11, STAT = 68, ROOM = 1 << 20, LOG = 64 << 20, LARGEST = ROOM / 64 };
struct client { struct client *next; int fd; int greeted; size_t have; uint8_t in[2 * ROOM]; };
static struct client *spare;                     /* their memory is known to the system already */
static int size, disk = -1, follower[2], followers; static off_t at; static uint64_t sent_all, durable[2];
static uint8_t out[4 * ROOM], changes[64 * ROOM]; static size_t filled, changed;
static struct { int fd; size_t from, to; } late[64]; static int lates;   /* answers that wait for the disks */

static int get32(const uint8_t *p) { uint32_t x; memcpy(&x, p, 4); return (int)be32toh(x); }
static void put32(int v) { uint32_t x = htobe32((uint32_t)v); memcpy(out + filled, &x, 4); filled += 4; }
static void put0(size_t n) { memset(out + filled, 0, n); filled += n; }
static void all(int fd, const void *p, size_t n)
{
	for (size_t done = 0; done < n;) {
		ssize_t sent = send(fd, (const uint8_t *)p + done, n - done, MSG_NOSIGNAL);
		if (sent > 0) done += (size_t)sent; else if (errno != EAGAIN && errno != EINTR) return;
	}
}
static int listener(int port)
{
	struct sockaddr_in a = { .sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	int one = 1, fd = socket(AF_INET, SOCK_STREAM, 0);
	if (getenv("FLOOR_HOST")) a.sin_addr.s_addr = inet_addr(getenv("FLOOR_HOST"));
	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
	if (bind(fd, (struct sockaddr *)&a, sizeof a) || listen(fd, 64)) err(2, "port %d", port);
	return fd;
}
static void quick(int fd) { int one = 1; setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one); }
static int dial(int port)
{
	struct sockaddr_in a = { .sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	if (getenv("FLOOR_HOST")) a.sin_addr.s_addr = htonl(ntohl(inet_addr(getenv("FLOOR_HOST"))) + 1 + followers);
	for (int i = 0; i < 500; i++) {
		int fd = socket(AF_INET, SOCK_STREAM, 0);
		if (!connect(fd, (struct sockaddr *)&a, sizeof a)) { quick(fd); return fd; }
		close(fd); usleep(10000);
	}
	err(2, "follower at port %d", port);
}
static void open_log(const char *name)          /* written before, so that a sync changes no metadata */
{
	static uint8_t zero[ROOM];
	if ((disk = open(name, O_CREAT | O_RDWR | O_TRUNC, 0600)) < 0) err(2, "%s", name);
	for (int i = 0; i < LOG / ROOM; i++) if (write(disk, zero, ROOM) != ROOM) err(2, "%s", name);
	fsync(disk);
}
static void store(const uint8_t *p, size_t n)
{
	if (at + (off_t)n > LOG) at = 0;
	if (pwrite(disk, p, n, at) != (ssize_t)n || fdatasync(disk)) err(2, "log");
	at += (off_t)n;
}
static int follow(int port, const char *name)
{
	static uint8_t in[ROOM];
	open_log(name);
	int fd = accept(listener(port), NULL, NULL);
	quick(fd);
	for (ssize_t n; (n = recv(fd, in, sizeof in, 0)) > 0;) { store(in, (size_t)n); durable[0] += (uint64_t)n; all(fd, durable, 8); }
	return 0;
}
static void agree(void)                         /* waits until one follower has all that was sent */
{
	static int acks = -1;
	if (acks < 0) {
		acks = epoll_create1(0);
		for (int i = 0; i < followers; i++) epoll_ctl(acks, EPOLL_CTL_ADD, follower[i], &(struct epoll_event){ .events = EPOLLIN, .data.u32 = (uint32_t)i });
	}
	while (durable[0] < sent_all && durable[1] < sent_all) {
		struct epoll_event e;
		if (epoll_wait(acks, &e, 1, -1) == 1 && recv(follower[e.data.u32], &durable[e.data.u32], 8, MSG_WAITALL) != 8) errx(2, "a follower is gone");
	}
}
static int answer(const uint8_t *p, int n)      /* returns whether the request must be durable first */
{
	int xid = get32(p), op = get32(p + 4), path = n > 12 ? get32(p + 8) : 0, key = 0;
	for (int i = path - 7; i >= 0 && i < path; i++) key = key * 10 + (p[12 + i] - '0');
	int data = op == SET || op == CREATE ? get32(p + 12 + path) : 0;
	if (data > LARGEST) errx(2, "data of %d bytes", data);
	if (data >= 4) size = data;
	int body = op == GET ? 4 + size + STAT : op == SET ? STAT : op == CREATE ? 4 + path : 0;
	put32(16 + body); put32(xid); put0(8); put32(0);
	if (op == GET) { put32(size); put32(key); memset(out + filled, 'z', (size_t)size - 4); filled += (size_t)size - 4; }
	if (op == GET || op == SET) { put0(52); put32(size); put0(12); }
	if (op == CREATE) { put32(path); memcpy(out + filled, p + 12, (size_t)path); filled += (size_t)path; }
	return op != GET && op != PING;
}
static int serve(struct client *c)              /* returns 0 at the end of the connection */
{
	ssize_t n = recv(c->fd, c->in + c->have, sizeof c->in - c->have, 0);
	if (n <= 0) return 0;
	c->have += (size_t)n;
	size_t start = 0, from = filled; int writes = 0;
	for (int length; c->have - start >= 4 && c->have - start - 4 >= (size_t)(length = get32(c->in + start)); start += 4 + (size_t)length) {
		if (c->greeted) { writes |= answer(c->in + start + 4, length); continue; }
		put32(37); put32(0); put32(30000); put32(0); put32(1); put32(16); put0(17); c->greeted = writes = 1;
	}
	if (writes && disk >= 0) {
		memcpy(changes + changed, c->in, start); changed += start;
		late[lates].fd = c->fd; late[lates].from = from; late[lates++].to = filled;
	} else { all(c->fd, out + from, filled - from); filled = from; }
	memmove(c->in, c->in + start, c->have -= start);
	return 1;
}
static void settle(void)                        /* makes the changes durable, and answers them */
{
	if (changed) {
		for (int i = 0; i < followers; i++) all(follower[i], changes, changed);
		sent_all += changed;
		store(changes, changed);
		if (followers) agree();
	}
	for (int i = 0; i < lates; i++) all(late[i].fd, out + late[i].from, late[i].to - late[i].from);
	changed = filled = 0; lates = 0;
}
int main(int argc, char **argv)
{
	if (argc == 4 && !strcmp(argv[1], "--follow")) return follow(atoi(argv[2]), argv[3]);
	if (argc < 3 || argc == 5 || argc > 6 || (size = atoi(argv[2])) < 4 || size > LARGEST) errx(2, "see the top of floor.c");
	if (argc > 3) open_log(argv[3]);
	for (; followers < argc - 4; followers++) follower[followers] = dial(atoi(argv[4 + followers]));
	int door = listener(atoi(argv[1])), ep = epoll_create1(0);
	epoll_ctl(ep, EPOLL_CTL_ADD, door, &(struct epoll_event){ .events = EPOLLIN });
	for (struct epoll_event e[64];;) {
		int n = epoll_wait(ep, e, 32, -1);
		for (int i = 0; i < n; i++) {
			struct client *c = e[i].data.ptr;
			if (!c) {
				if ((c = spare)) spare = c->next; else if (!(c = malloc(sizeof *c))) err(2, "client");
				c->greeted = 0; c->have = 0;
				if ((c->fd = accept(door, NULL, NULL)) < 0) err(2, "accept");
				quick(c->fd);
				epoll_ctl(ep, EPOLL_CTL_ADD, c->fd, &(struct epoll_event){ .events = EPOLLIN, .data.ptr = c });
			} else if (!serve(c)) { close(c->fd); c->next = spare; spare = c; }
		}
		settle();
	}
}
