"""Writes to one server of an ensemble, and checks what the others serve."""
from harness import trees


def write(server, prefix, count, size=20):
    session = server.session()
    for i in range(count):
        name = trees.create(session, f"{prefix}-{i}", b"%d" % i * size)
        assert name == f"{prefix}-{i}", f"create {prefix}-{i}: {name}"
    session.close()


def assert_equal(ensemble):
    want = trees.dump(ensemble.running[0])
    for server in ensemble.running[1:]:
        assert trees.difference(want, trees.dump(server)) == {}, f"the tree of {server} is different"
    return want


def refuses_clients(server):
    """Whether the server says that it does not serve. Silence would not prove it, because a slow machine is silent, too."""
    return "not currently serving requests" in server.word("srvr")
