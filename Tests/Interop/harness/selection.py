"""Which tests belong to a run (`--part`), and beside what each one may run (`--stage`)."""
import pytest
from runner.plans import listed

from . import places

PARTS = {"first": {"first"}, "rest": {"rest"}, "quick": {"first", "rest"}, "long": {"long"}, "all": {"first", "rest", "long"},
         "builds": {"builds"}}
STAGES = ("interop", "machine", "kubernetes", "guest", "alone")


def stage(item: pytest.Function) -> str:
    if item.get_closest_marker("alone"):
        return "alone"
    if "module_cluster" in item.fixturenames:
        return "kubernetes"
    if "guest_system" in item.fixturenames:
        return "guest"
    return "machine" if item.get_closest_marker("machine") else "interop"


def parts(items: list[pytest.Function], is_whole: bool) -> dict[pytest.Function, str]:
    """Returns the part of each test. first.txt and long.txt name files, functions or single cases."""
    first, long = {name.rpartition("/")[2] for name in listed("first.txt")}, set(listed("long.txt"))
    found, stale = {}, first | long
    for item in items:
        names = {item.path.name, f"{item.path.name}::{item.name}", f"{item.path.name}::{item.originalname}"}
        stale -= names
        if item.get_closest_marker("builds"):
            found[item] = "builds"
        elif names & long or stage(item) in ("kubernetes", "guest", "alone"):
            found[item] = "long"
        else:
            found[item] = "first" if names & first and stage(item) == "interop" else "rest"
    if stale and is_whole:
        raise pytest.UsageError(f"first.txt or long.txt names tests that are not there: {sorted(stale)}")
    return found


def choose(config: pytest.Config, items: list[pytest.Function]) -> None:
    """Keeps only the tests of the requested part and stage."""
    part = parts(items, is_whole=config.args == [str(places.INTEROP)])

    def is_chosen(item: pytest.Function) -> bool:
        return part[item] in PARTS[config.getoption("--part")] and config.getoption("--stage") in (None, stage(item))
    config.hook.pytest_deselected(items=[item for item in items if not is_chosen(item)])
    items[:] = sorted(filter(is_chosen, items), key=lambda item: not item.get_closest_marker("early"))
