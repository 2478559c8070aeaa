"""A network that needs no special rights: everything between servers and clients goes through proxies in this process.

Each server listens at its own loopback address, and each pair of a sender and a receiver has a proxy with its own address. So a
proxy knows both ends of a connection. The zoo.cfg of each server is different: it has the real address of this server, and for
each other server the address of the proxy that leads there. This has two consequences:

- `reconfigEnabled` is false. Otherwise, a new leader would send its own list of addresses to all others. They would then connect
  without proxies, or through the wrong ones. So there is no dynamic configuration here.
- A server that connects to another one for an election sends its own address, and a server with a higher id connects back to this
  address. So the proxy replaces it with the address of the proxy for the other direction.

A direction that is cut keeps its bytes and the end of a connection: nothing is closed, and nothing is lost. A new connection gets
no answer until the network is mended. A lost packet only delays a TCP stream, so a loss is a delay here.

Servers can stand at a distance from each other: everything that one of them sends to another arrives later.
"""
import asyncio
import contextlib
import random
import select
import socket
import struct
import subprocess
import threading

from harness import places

CLIENTS = 254
PIECE, SLOW_PIECE = 64 << 10, 4 << 10
# There are no namespaces that end the processes. With these words, the system kills each process when its parent ends.
ALONE = ["setpriv", "--pdeathsig", "KILL"]
# The delay in seconds that a lost packet causes: the shortest time until TCP sends it again.
LATE = 0.2
# How many seconds a follower tries to reach a leader that does not listen yet.
PATIENCE = 1.0
# The start of a connection for an election: version, server, length of its address.
CALL = struct.Struct(">qqi")


def refused():
    """Returns why this machine cannot have such a network, or None if it can."""
    try:
        socket.create_server(("127.66.0.1", 0)).close()
        subprocess.run([*ALONE, "true"], check=True, capture_output=True)
    except (OSError, subprocess.CalledProcessError) as error:
        return str(error)
    return None


class Proxies:
    config = {"reconfigEnabled": "false"}
    prefix_of_clients = ALONE

    def __init__(self, count, distance=0):
        """`distance` is the time in seconds from a server to another one and back."""
        self.distance = distance
        self.numbers = range(1, count + 1)
        source = random.SystemRandom()
        # Several runs at the same time have different networks, and connections of other programs do not start here. The ports must be
        # free, because a program that listens at all addresses also listens here.
        self.network = f"127.{source.randrange(16, 250)}.{source.randrange(1, 250)}"
        self.client, self.quorum, self.election = places.free_port(), places.free_port(), places.free_port()
        self.open, self.rates, self.losses, self.free = {}, {}, {}, {}
        self.random = random.Random(0)
        self.tasks, self.listeners = set(), []
        self.loop = asyncio.new_event_loop()
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)
        self.thread.start()
        for receiver in self.numbers:
            for sender in [CLIENTS, *self.numbers]:
                self.open[sender, receiver], self.open[receiver, sender] = asyncio.Event(), asyncio.Event()
        self.mend()
        for sender, receiver in list(self.open):
            if sender != receiver and receiver != CLIENTS:
                for port in [self.client] if sender == CLIENTS else [self.quorum, self.election]:
                    self.listen(sender, receiver, port)

    # -- addresses
    def host(self, number):
        """Returns the address at which a server listens."""
        return f"{self.network}.{number}"

    def way(self, sender, receiver):
        """Returns the address at which `sender` reaches `receiver`."""
        return f"{self.network}.{100 + receiver if sender == CLIENTS else 10 * sender + receiver}"

    def door(self, number):
        """Returns the address at which clients reach a server."""
        return self.way(CLIENTS, number)

    def members(self, number):
        """Returns the lines of the members for the zoo.cfg of a server. They are different for each server."""
        hosts = {each: self.host(each) if each == number else self.way(number, each) for each in self.numbers}
        return [f"server.{each}={host}:{self.quorum}:{self.election}" for each, host in hosts.items()]

    def prefix(self, number):
        return ALONE

    # -- faults
    def cut(self, sender, receiver):
        self.tell(self.open[sender, receiver].clear)

    def slow(self, number, loss, kilobits):
        """Limits the rate at which a server sends. `loss` is the share of the data to the server that is late, as after a lost packet."""
        self.rates[number], self.losses[number] = kilobits * 125, loss

    def narrow(self, number):
        """Returns False, because a proxy sees no packets."""
        return False

    def mend(self):
        def opened():
            self.rates.clear()
            self.losses.clear()
            for each in self.open.values():
                each.set()
        self.tell(opened)

    def tell(self, change, *arguments):
        """Calls `change` in the thread of the proxies, and waits until it is done."""
        async def done():
            change(*arguments)
        asyncio.run_coroutine_threadsafe(done(), self.loop).result(30)

    def close(self):
        def end():
            for each in self.tasks:
                each.cancel()
            self.loop.call_later(0.05, self.loop.stop)
        self.loop.call_soon_threadsafe(end)
        self.thread.join(10)
        for each in self.listeners:
            each.close()

    # -- connections
    def listen(self, sender, receiver, port):
        listener = socket.create_server((self.way(sender, receiver), port), backlog=512)
        listener.setblocking(False)
        self.listeners.append(listener)
        self.tell(self.begin, self.serve(listener, sender, receiver, port))

    def begin(self, work):
        task = self.loop.create_task(work)
        self.tasks.add(task)
        task.add_done_callback(self.tasks.discard)
        return task

    async def serve(self, listener, sender, receiver, port):
        while True:
            with contextlib.suppress(ConnectionAbortedError):
                near, _ = await self.loop.sock_accept(listener)
                self.begin(self.join(near, sender, receiver, port))

    async def join(self, near, sender, receiver, port):
        """Handles a connection from its beginning to its end."""
        ends = [near]
        try:
            near.setblocking(False)
            far = await self.reach(near, sender, receiver, port)
            ends.append(far)
            for each in ends:
                each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            await asyncio.gather(self.pipe(near, far, sender, receiver, calls=port == self.election), self.pipe(far, near, receiver, sender))
        except OSError:
            # The receiver does not listen. With this option, `close` resets the connection of the sender.
            near.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        finally:
            for each in ends:
                each.close()

    async def reach(self, near, sender, receiver, port):
        """Connects to the receiver. A new leader may not listen yet. Followers would try again, so the proxy does this for them.

        A sender can send a few bytes and hang up at once: this is how a server with a lower id asks for a call. The receiver gets
        them. Only where the connection had to wait, the sender could not have sent anything before it gave up.
        """
        end = self.loop.time() + (PATIENCE if port == self.quorum else 0)
        has_waited = not self.open[sender, receiver].is_set()
        while True:
            await self.passing(sender, receiver)
            if has_waited and given_up(near):
                raise ConnectionAbortedError
            has_waited = True
            far = socket.socket()
            far.setblocking(False)
            try:
                await self.loop.sock_connect(far, (self.host(receiver), port))
                return far
            except OSError:
                far.close()
                if self.loop.time() >= end:
                    raise
            await asyncio.sleep(0.02)

    async def pipe(self, source, drain, sender, receiver, calls=False):
        """Passes on the bytes of one direction until they end, and then ends this direction at the other side."""
        way = asyncio.Queue()
        arriving = self.begin(self.arrive(way, drain))
        delay = 0 if CLIENTS in (sender, receiver) else self.distance / 2
        try:
            if calls:
                await self.call(source, drain, sender, receiver)
            while piece := await self.loop.sock_recv(source, SLOW_PIECE if sender in self.rates else PIECE):
                await self.passing(sender, receiver, len(piece))
                if delay:
                    way.put_nowait((self.loop.time() + delay, piece))
                else:
                    await self.loop.sock_sendall(drain, piece)
        except (OSError, EOFError):
            pass
        await self.passing(sender, receiver)
        way.put_nowait((self.loop.time() + delay, b""))
        await arriving

    async def arrive(self, way, drain):
        """Hands over what is on its way when its time has come; nothing stands for the end of the direction."""
        with contextlib.suppress(OSError):
            while True:
                when, piece = await way.get()
                await asyncio.sleep(when - self.loop.time())
                if not piece:
                    return drain.shutdown(socket.SHUT_WR)
                await self.loop.sock_sendall(drain, piece)

    async def call(self, source, drain, sender, receiver):
        """Passes on the start of a connection for an election. It replaces the address with the one of the proxy back to the sender."""
        head = await self.exactly(source, CALL.size)
        version, server, length = CALL.unpack(head)
        if version >= 0 or not 0 < length < 4096:
            piece = head
        else:
            await self.exactly(source, length)
            address = f"{self.way(receiver, sender)}:{self.election}".encode()
            piece = CALL.pack(version, server, len(address)) + address
        await self.passing(sender, receiver, len(piece))
        await self.loop.sock_sendall(drain, piece)

    async def exactly(self, source, size):
        found = b""
        while len(found) < size:
            piece = await self.loop.sock_recv(source, size - len(found))
            if not piece:
                raise EOFError
            found += piece
        return found

    async def passing(self, sender, receiver, size=0):
        """Waits until `size` bytes may pass."""
        if size and self.random.random() < self.losses.get(receiver, 0):
            await asyncio.sleep(LATE)
        if size and (rate := self.rates.get(sender)):
            # All connections of a server share its rate.
            self.free[sender] = max(self.free.get(sender, 0), self.loop.time()) + size / rate
            await asyncio.sleep(self.free[sender] - self.loop.time())
        while not self.open[sender, receiver].is_set():
            await self.open[sender, receiver].wait()


def given_up(near):
    """Returns whether the sender has ended its connection."""
    poll = select.poll()
    poll.register(near, select.POLLRDHUP)
    return bool(poll.poll(0))
